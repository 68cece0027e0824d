//! Works on a queue whose records are mail addresses, until SIGTERM or Ctrl-C.

use std::env;

use anyhow::{Result, bail};
use catamaran_examples::Stream;
use catamaran_examples::v1::queue_service_client::QueueServiceClient;
use catamaran_examples::v1::receive_request::{Kind, Open, Settle};
use catamaran_examples::v1::receive_response::Kind as Response;
use catamaran_examples::v1::settlement::Outcome;
use catamaran_examples::v1::{Delivery, ReceiveRequest, Settlement};

fn request(kind: Kind) -> ReceiveRequest {
    ReceiveRequest { kind: Some(kind) }
}

/// The job. After a failure that might pass, use `Outcome::Release`: the record then comes again.
fn work_on(delivery: Delivery) -> Settlement {
    let record = delivery.record.unwrap_or_default();
    let address = String::from_utf8_lossy(record.value());
    let (outcome, reason) = if address.contains('@') {
        println!("Sent a mail to {address}");
        (Outcome::Accept, "")
    } else {
        (Outcome::Reject, "The address has no @.")
    };
    Settlement {
        receipt: delivery.receipt,
        outcome: outcome.into(),
        reason: reason.into(),
        duration_ms: None,
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    let [_, addresses, queue] = &env::args().collect::<Vec<_>>()[..] else {
        bail!("usage: work ADDRESS[,ADDRESS...] QUEUE");
    };
    let mut stream = Stream::new(addresses, async |channel, requests| {
        // With the default of 4 MiB, a larger record could never be read.
        let mut client = QueueServiceClient::new(channel).max_decoding_message_size(usize::MAX);
        client.receive(requests).await
    })?;
    stream.close_on_signals()?;
    // Without a credit, the worker gets one record at a time.
    let open = request(Kind::Open(Open {
        queue: queue.clone(),
        ..Open::default()
    }));

    while let Some(response) = stream.next(|| vec![open.clone()]).await? {
        match response.kind {
            Some(Response::Deliveries(message)) => stream.send(request(Kind::Settle(Settle {
                settlements: message.deliveries.into_iter().map(work_on).collect(),
                ..Settle::default()
            }))),
            Some(Response::Settled(settled)) => {
                for error in settled.failures.into_iter().filter_map(|each| each.error) {
                    eprintln!("A job might run again: {}", error.message);
                }
            }
            Some(Response::Deleted(deleted)) => eprintln!(
                "{}-{}: {} records were deleted before they were finished",
                deleted.topic, deleted.partition, deleted.records
            ),
            _ => {}
        }
    }
    Ok(())
}
