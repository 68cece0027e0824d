//! Stores each line of its input as a record, exactly once, also while brokers fail.

use std::collections::VecDeque;
use std::env;
use std::io::{self, BufRead, Split, StdinLock};
use std::iter::{self, Peekable};

use anyhow::{Result, bail};
use catamaran_examples::Stream;
use catamaran_examples::v1::produce_session_request::{Kind, Open, Send};
use catamaran_examples::v1::producer_service_client::ProducerServiceClient;
use catamaran_examples::v1::{ProduceSessionRequest, Record};

const RECORDS_PER_MESSAGE: usize = 100;
/// Well below a topic's default `max.message.bytes`.
const BYTES_PER_MESSAGE: usize = 256 << 10;
const UNANSWERED_MESSAGES_MAX: usize = 16;

fn request(kind: Kind) -> ProduceSessionRequest {
    ProduceSessionRequest { kind: Some(kind) }
}

/// The records of the next message. Empty at the end of the input.
///
/// Only a message with a single record can be above `BYTES_PER_MESSAGE`.
fn read_records(lines: &mut Peekable<Split<StdinLock>>) -> io::Result<Vec<Record>> {
    let (mut records, mut size) = (Vec::new(), 0);
    while records.len() < RECORDS_PER_MESSAGE {
        if let Some(Ok(line)) = lines.peek() {
            size += line.len();
            if size > BYTES_PER_MESSAGE && !records.is_empty() {
                break;
            }
        }
        let Some(line) = lines.next() else { break };
        records.push(Record {
            value: Some(line?),
            ..Record::default()
        });
    }
    Ok(records)
}

#[tokio::main]
async fn main() -> Result<()> {
    let [_, addresses, topic] = &env::args().collect::<Vec<_>>()[..] else {
        bail!("usage: produce ADDRESS[,ADDRESS...] TOPIC <FILE");
    };
    let mut stream = Stream::new(addresses, async |channel, requests| {
        let mut client = ProducerServiceClient::new(channel);
        client.produce_session(requests).await
    })?;
    let mut open = Open {
        topic: topic.clone(),
        ..Open::default()
    };
    let mut unanswered = VecDeque::new();
    let (mut message_id, mut partition_count, mut stored) = (0, 0, 0);
    let mut lines = io::stdin().lock().split(b'\n').peekable();
    let mut has_input = true;

    // A new stream resumes the session, and repeats the unanswered messages as they were.
    while let Some(response) = stream
        .next(|| {
            let open = request(Kind::Open(open.clone()));
            iter::once(open).chain(unanswered.clone()).collect()
        })
        .await?
    {
        for result in response.results {
            // The stream's status doesn't report rejected records.
            if let Some(error) = result.error {
                bail!("{}: {}", error.reason, error.message);
            }
            stored += result.record_indexes.len();
        }
        if response.message_id >= 0 {
            unanswered.pop_front();
        }
        open.resume = response.resume;
        partition_count = partition_count.max(response.partition_count);

        while has_input && unanswered.len() < UNANSWERED_MESSAGES_MAX {
            let records = read_records(&mut lines)?;
            has_input = !records.is_empty();
            if !has_input {
                break;
            }
            let message = request(Kind::Send(Send {
                message_id,
                partition: None,
                records,
                partition_count,
            }));
            message_id += 1;
            unanswered.push_back(message.clone());
            stream.send(message);
        }
        if unanswered.is_empty() {
            stream.close();
        }
    }
    println!("Stored {stored} records.");
    Ok(())
}
