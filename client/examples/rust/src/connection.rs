//! Connections to brokers, with TLS and a login if the environment asks for them.

use std::time::Duration;
use std::{env, fs};

use anyhow::{Context, Result};
use base64::prelude::{BASE64_STANDARD, Engine};
use tonic::metadata::MetadataMap;
use tonic::transport::{Certificate, ClientTlsConfig, Endpoint};

/// The broker at `HOST:PORT`. With the variable `CATAMARAN_CLIENT_CA`, connections use TLS.
pub fn endpoint(address: &str) -> Result<Endpoint> {
    let endpoint = match env::var("CATAMARAN_CLIENT_CA") {
        Ok(file) => {
            let authorities = fs::read(&file).with_context(|| format!("can't read {file}"))?;
            let tls = ClientTlsConfig::new().ca_certificate(Certificate::from_pem(authorities));
            Endpoint::from_shared(format!("https://{address}"))?.tls_config(tls)?
        }
        Err(_) => Endpoint::from_shared(format!("http://{address}"))?,
    };
    // Without pings, a stream to a machine that has vanished would never end.
    Ok(endpoint
        .connect_timeout(Duration::from_secs(10))
        .http2_keep_alive_interval(Duration::from_secs(20))
        .keep_alive_timeout(Duration::from_secs(10)))
}

/// The metadata of each call: a login, if `CATAMARAN_USER` is set.
pub fn login() -> Result<MetadataMap> {
    let mut metadata = MetadataMap::new();
    if let Ok(user) = env::var("CATAMARAN_USER") {
        env::var("CATAMARAN_CLIENT_CA").context("a login needs TLS: set CATAMARAN_CLIENT_CA")?;
        let password = env::var("CATAMARAN_PASSWORD").context("set CATAMARAN_PASSWORD")?;
        let login = BASE64_STANDARD.encode(format!("{user}:{password}"));
        metadata.insert("authorization", format!("Basic {login}").parse()?);
    }
    Ok(metadata)
}
