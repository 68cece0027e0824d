use std::time::Duration;

use anyhow::{Error, Result, anyhow};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::metadata::MetadataMap;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Extensions, Status, Streaming};

use crate::connection;

const RETRY_PAUSE: Duration = Duration::from_millis(500);

type Requests<Request> = tonic::Request<UnboundedReceiverStream<Request>>;
type Responses<Response> = tonic::Response<Streaming<Response>>;

/// A stream to any broker. When it breaks, it's opened again on the next one, without a limit.
pub struct Stream<Request, Response, Call> {
    /// The first is in use.
    brokers: Vec<Endpoint>,
    login: MetadataMap,
    call: Call,
    /// The statuses after which another attempt can succeed.
    retried: Vec<Code>,
    /// Both directions, while the stream is open.
    open: Option<(UnboundedSender<Request>, Streaming<Response>)>,
    closing: CancellationToken,
}

impl<Request, Response, Call> Stream<Request, Response, Call>
where
    Call: AsyncFn(Channel, Requests<Request>) -> Result<Responses<Response>, Status>,
{
    /// `addresses` has commas between them. `call` calls the method of a generated client.
    pub fn new(addresses: &str, call: Call) -> Result<Self> {
        let brokers = addresses.split(',').map(connection::endpoint);
        Ok(Self {
            brokers: brokers.collect::<Result<_>>()?,
            login: connection::login()?,
            call,
            retried: vec![
                Code::Unavailable,
                Code::DeadlineExceeded,
                Code::ResourceExhausted,
                Code::Cancelled,
            ],
            open: None,
            closing: CancellationToken::new(),
        })
    }

    pub fn also_retry(&mut self, codes: &[Code]) {
        self.retried.extend(codes);
    }

    /// The next response, or `None` once the stream is closed.
    ///
    /// `opening` returns the requests with which a new stream begins.
    pub async fn next(&mut self, opening: impl Fn() -> Vec<Request>) -> Result<Option<Response>> {
        let closing = self.closing.clone();
        while let Some(result) = closing.run_until_cancelled(self.receive(&opening)).await {
            let status = match result {
                Ok(response) => return Ok(Some(response)),
                Err(status) => status,
            };
            self.open = None;
            // A status without details comes from gRPC itself, such as for a broken connection.
            let is_final = !status.details().is_empty() && !self.retried.contains(&status.code());
            // The broker's gRPC also refuses a message that is far too large.
            if is_final || status.message().contains("larger than max") {
                return Err(anyhow!("{}", status.message()));
            }
            eprintln!("retrying: {:#}", Error::new(status));
            self.brokers.rotate_left(1);
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        if let Some((requests, mut responses)) = self.open.take() {
            // That half-closes the stream. The broker handles the last requests, and then ends it.
            // After an error, they are lost as if the stream had broken before.
            drop(requests);
            while let Ok(Some(_)) = responses.message().await {}
        }
        Ok(None)
    }

    /// The request is lost if the stream breaks.
    pub fn send(&self, request: Request) {
        if let Some((requests, _)) = &self.open {
            requests.send(request).ok();
        }
    }

    /// Takes effect in `next`, so the response that is being handled can still get its reply.
    pub fn close(&self) {
        self.closing.cancel();
    }

    pub fn close_on_signals(&self) -> Result<()> {
        for kind in [SignalKind::interrupt(), SignalKind::terminate()] {
            let (mut signal, closing) = (signal(kind)?, self.closing.clone());
            tokio::spawn(async move {
                signal.recv().await;
                closing.cancel();
            });
        }
        Ok(())
    }

    async fn receive(&mut self, opening: impl Fn() -> Vec<Request>) -> Result<Response, Status> {
        let (_, responses) = match &mut self.open {
            Some(open) => open,
            closed => {
                // The call returns with the first response, so `open` must be queued before it.
                let (sender, receiver) = unbounded_channel();
                for request in opening() {
                    sender.send(request).ok();
                }
                let (login, requests) = (self.login.clone(), receiver.into());
                let requests = Requests::from_parts(login, Extensions::new(), requests);
                let responses = (self.call)(self.brokers[0].connect_lazy(), requests).await?;
                closed.insert((sender, responses.into_inner()))
            }
        };
        let response = responses.message().await?;
        response.ok_or_else(|| Status::unavailable("The broker has ended the stream."))
    }
}
