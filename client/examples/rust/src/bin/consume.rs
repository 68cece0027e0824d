//! Prints the records of topics as a member of a consumer group, until SIGTERM or Ctrl-C.

use std::env;

use anyhow::{Result, bail};
use catamaran_examples::Stream;
use catamaran_examples::v1::consume_request::{Acknowledge, Alive, Kind, Open};
use catamaran_examples::v1::consume_response::Kind as Response;
use catamaran_examples::v1::group_service_client::GroupServiceClient;
use catamaran_examples::v1::{ConsumeRequest, OffsetReset};
use tonic::Code;

/// The member loses its partitions if one message takes it longer than this.
const SESSION_TIMEOUT_MS: i32 = 45_000;

fn request(kind: Kind) -> ConsumeRequest {
    ConsumeRequest { kind: Some(kind) }
}

fn acknowledge(message_id: i64) -> ConsumeRequest {
    request(Kind::Acknowledge(Acknowledge { message_id }))
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments: Vec<_> = env::args().collect();
    let (addresses, group, topics) = match &arguments[..] {
        [_, addresses, group, topics @ ..] if !topics.is_empty() => (addresses, group, topics),
        _ => bail!("usage: consume ADDRESS[,ADDRESS...] GROUP TOPIC..."),
    };
    let mut stream = Stream::new(addresses, async |channel, requests| {
        // With the default of 4 MiB, a larger record could never be read.
        let mut client = GroupServiceClient::new(channel).max_decoding_message_size(usize::MAX);
        client.consume(requests).await
    })?;
    // FENCED_MEMBER_EPOCH and UNKNOWN_MEMBER: a new stream joins again.
    stream.also_retry(&[Code::Aborted, Code::NotFound]);
    stream.close_on_signals()?;
    let mut open = Open {
        group: group.clone(),
        topics: topics.to_vec(),
        offset_reset: OffsetReset::Earliest.into(),
        session_timeout_ms: SESSION_TIMEOUT_MS,
        report_gaps: true,
        resumable: true,
        ..Open::default()
    };

    while let Some(response) = stream
        .next(|| vec![request(Kind::Open(open.clone()))])
        .await?
    {
        match response.kind {
            Some(Response::Records(message)) => {
                for record in &message.records {
                    println!("{}", String::from_utf8_lossy(record.value()));
                }
                stream.send(acknowledge(message.message_id));
            }
            // This loop replies, and no other task, so that a member that hangs falls silent.
            Some(Response::Alive(alive)) => {
                if !alive.resume_token.is_empty() {
                    open.resume_token = alive.resume_token;
                }
                stream.send(request(Kind::Alive(Alive {})));
            }
            Some(Response::Assignment(assignment)) => {
                open.resume_token = assignment.resume_token;
                // A topic that is missing, or hidden from the user, just has no partitions.
                for topic in topics {
                    let own = assignment.partitions.iter().find(|it| it.topic == *topic);
                    let partitions = own.map_or(&[][..], |it| &it.partitions);
                    eprintln!("reads {topic} {partitions:?}");
                }
            }
            Some(Response::Gap(gap)) => {
                eprintln!(
                    "{}-{}: {} records can't be read any more; resumes at offset {}",
                    gap.topic, gap.partition, gap.records, gap.resumes_at
                );
                stream.send(acknowledge(gap.message_id));
            }
            Some(Response::Stopped(stopped)) => eprintln!(
                "{}-{}: stopped at offset {}: {}",
                stopped.topic,
                stopped.partition,
                stopped.offset,
                stopped.error.unwrap_or_default().message
            ),
            _ => {}
        }
    }
    Ok(())
}
