//! What the three programs share: the generated stubs, and a stream that outlives its broker.

mod connection;
mod stream;

pub use stream::Stream;

/// The messages and clients of `proto/catamaran/v1`.
#[allow(clippy::all)]
pub mod v1 {
    tonic::include_proto!("catamaran.v1");
}
