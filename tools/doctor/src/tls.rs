//! Shows which certificates a server really sends, and whether they are the expected ones or those of a device in
//! between. Without this tool, people use `openssl s_client -showcerts`.
//!
//! The handshake accepts all certificates, so that it also succeeds with a wrong chain. The chain is judged afterwards.
//!
//! This is part of the doctor because oVirt's hosts, manager and consoles talk TLS, so a wrong certificate is a problem
//! of a host's configuration.

use crate::{Finding, Weight};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{ResolvesClientCert, WebPkiServerVerifier};
use rustls::crypto::{CryptoProvider, ring, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, ClientConnection, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use std::io::Write as _;
use std::net::{TcpStream, ToSocketAddrs as _};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use x509_parser::prelude::{FromDer as _, X509Certificate};

/// The timeout for connecting to a server, and for each read from it.
const PATIENCE: Duration = Duration::from_secs(10);
/// The files in which Linux distributions keep the CAs that they trust.
const SYSTEM: [&str; 2] = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];

/// The certificates of a server, and the findings about them.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Chain {
    /// The certificates in the order in which the server sent them, as DER.
    pub certificates: Vec<Vec<u8>>,
    /// Problems, and notes that may explain them.
    pub findings: Vec<Finding>,
}

/// Gets the certificates of a server and checks them. `address` has the form `HOST:PORT`. `ca` is the name and the text
/// of a file with the expected CAs; without it, the CAs count that this system trusts.
///
/// # Errors
///
/// Returns a message of one line if the address is invalid, if the server does not answer or does not use TLS, or if
/// the CAs cannot be read.
pub fn look(address: &str, ca: Option<(&str, &str)>) -> Result<Chain, String> {
    let expected = || format!("{address}: expected HOST:PORT");
    let (host, _) = address.rsplit_once(':').ok_or_else(expected)?;
    // An IPv6 address is in brackets.
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let name = ServerName::try_from(host.to_owned()).map_err(|_| expected())?;
    let roots = load_trusted_cas(ca)?;
    // The handshake accepts any chain, and only records it.
    let record = Arc::new(HandshakeRecord::default());
    #[expect(deprecated, reason = "it lacks post-quantum algorithms, and nothing secret is sent here")]
    let provider = Arc::new(ring::default_provider());
    let config = ClientConfig::builder_with_provider(Arc::clone(&provider)).with_safe_default_protocol_versions();
    let config = config.map_err(|error| format!("{address}: {error}"))?.dangerous();
    let verifier = Arc::new(AcceptingVerifier { provider: Arc::clone(&provider), record: Arc::clone(&record) });
    let config =
        config.with_custom_certificate_verifier(verifier).with_client_cert_resolver(Arc::clone(&record) as Arc<_>);
    let handshake = shake_hands(address, Arc::new(config), name.clone());
    let certificates = record.chain.lock().map(|chain| chain.clone()).unwrap_or_default();
    // A failed handshake does not matter if the certificates have arrived.
    if certificates.is_empty() {
        return Err(format!(
            "{address}: {}",
            handshake.err().unwrap_or_else(|| "the server sent no certificate".to_owned())
        ));
    }
    let mut findings = verify_chain(address, &certificates, &roots, &name, provider);
    if record.asked.load(Ordering::Relaxed) {
        findings.push(
            finding(Weight::Note, "client-certificate", address, "the server asks for a certificate of the client")
                .with_advice(
                    "that is usual between oVirt's hosts and its manager; a browser or a console without one \
                is refused",
                ),
        );
    }
    Ok(Chain { certificates: certificates.iter().map(|certificate| certificate.to_vec()).collect(), findings })
}

/// Returns the chain in the format of `openssl s_client -showcerts`.
pub fn as_pem(chain: &Chain) -> String {
    chain
        .certificates
        .iter()
        .map(|der| pem::encode(&pem::Pem::new("CERTIFICATE", der.clone())).replace("\r\n", "\n"))
        .collect()
}

/// Describes each certificate: its subject, its issuer, and the end of its validity.
pub fn lines(chain: &Chain) -> String {
    let line = |(index, der): (usize, &Vec<u8>)| match X509Certificate::from_der(der) {
        Ok((_, certificate)) => {
            format!(
                "  {index}. {}\n     signed by {}, valid until {}\n",
                certificate.subject(),
                certificate.issuer(),
                certificate.validity().not_after
            )
        }
        Err(_) => format!("  {index}. (no certificate that could be read)\n"),
    };
    chain.certificates.iter().enumerate().map(line).collect()
}

/// Lets a finding take advice in a chain of calls.
trait Advised {
    /// Adds what the user should do.
    fn with_advice(self, advice: &str) -> Finding;
}

impl Advised for Finding {
    fn with_advice(self, advice: &str) -> Finding {
        Finding { advice: Some(advice.to_owned()), ..self }
    }
}

/// Creates a finding without advice.
fn finding(weight: Weight, kind: &'static str, place: &str, what: impl Into<String>) -> Finding {
    Finding { weight, ..Finding::wrong(kind, place, what) }
}

/// Returns the CAs in `ca` (the name and the text of a PEM file) or, without it, those that this system trusts.
fn load_trusted_cas(ca: Option<(&str, &str)>) -> Result<Vec<CertificateDer<'static>>, String> {
    let system = || SYSTEM.iter().find_map(|file| Some((*file, std::fs::read_to_string(file).ok()?)));
    let (file, text) = match ca {
        Some((file, text)) => (file, text.to_owned()),
        None => system().ok_or("this system has no list of trusted CAs: say --ca FILE")?,
    };
    let found =
        pem::parse_many(text).map_err(|error| format!("{file}: expected certificates as PEM, found: {error}"))?;
    let found = found.into_iter().filter(|block| block.tag() == "CERTIFICATE" || block.tag() == "TRUSTED CERTIFICATE");
    let found = found.map(|block| CertificateDer::from(block.into_contents())).collect::<Vec<_>>();
    if found.is_empty() { Err(format!("{file}: expected a certificate as PEM, found none")) } else { Ok(found) }
}

/// Connects to the server, completes a TLS handshake, and closes the connection. The verifier in `config` keeps the
/// certificates.
fn shake_hands(address: &str, config: Arc<ClientConfig>, name: ServerName<'static>) -> Result<(), String> {
    let to_text = |error: std::io::Error| error.to_string();
    let mut addresses = address.to_socket_addrs().map_err(to_text)?;
    let socket_address = addresses.next().ok_or("no such host")?;
    let mut socket = TcpStream::connect_timeout(&socket_address, PATIENCE).map_err(to_text)?;
    socket.set_read_timeout(Some(PATIENCE)).map_err(to_text)?;
    let mut connection = ClientConnection::new(config, name).map_err(|error| error.to_string())?;
    while connection.is_handshaking() {
        connection.complete_io(&mut socket).map_err(to_text)?;
    }
    // Without this message, some servers log an error.
    connection.send_close_notify();
    let _ = connection.write_tls(&mut socket);
    socket.flush().map_err(to_text)
}

/// Verifies a server's chain against the trusted CAs, the clock and the server's name. Returns one finding about what
/// is wrong, or an empty list if the chain is valid.
fn verify_chain(
    address: &str,
    chain: &[CertificateDer<'static>],
    roots: &[CertificateDer<'static>],
    name: &ServerName<'_>,
    provider: Arc<CryptoProvider>,
) -> Vec<Finding> {
    let wrong = |kind, what: String| finding(Weight::Wrong, kind, address, what);
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(roots.iter().cloned());
    let verifier = match WebPkiServerVerifier::builder_with_provider(Arc::new(store), provider).build() {
        Ok(verifier) => verifier,
        Err(error) => return vec![wrong("bad-ca", format!("none of the expected CAs can be used: {error}"))],
    };
    let verdict = verifier.verify_server_cert(&chain[0], &chain[1..], name, &[], UnixTime::now());
    let Err(error) = verdict else { return Vec::new() };
    let Error::InvalidCertificate(error) = error else {
        return vec![wrong("bad-certificate", format!("the certificate cannot be used: {error}"))];
    };
    vec![match error {
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
            wrong("expired", "a certificate of the chain has expired".to_owned())
                .with_advice("for oVirt: engine-setup renews the manager's, \"Enroll Certificate\" a host's")
        }
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            wrong("not-valid-yet", "a certificate of the chain is not valid yet: look at the clocks".to_owned())
        }
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
            wrong("wrong-name", format!("the certificate is for another name than {}", name.to_str()))
                .with_advice("use the name that is in it, or make one for this name")
        }
        _ => explain_untrusted_chain(address, chain, roots, &error),
    }]
}

/// Finds out why no trusted CA has signed the chain: another CA did, or a CA that only has the name of a trusted one,
/// or the server has not sent all intermediate certificates.
fn explain_untrusted_chain(
    address: &str,
    chain: &[CertificateDer<'_>],
    roots: &[CertificateDer<'_>],
    error: &CertificateError,
) -> Finding {
    let wrong = |kind, what: String| finding(Weight::Wrong, kind, address, what);
    let parsed = chain.iter().filter_map(|der| Some(X509Certificate::from_der(der).ok()?.1)).collect::<Vec<_>>();
    let trusted = roots.iter().filter_map(|der| Some(X509Certificate::from_der(der).ok()?.1)).collect::<Vec<_>>();
    let Some(last) = parsed.last() else {
        return wrong("bad-certificate", format!("the certificate cannot be used: {error:?}"));
    };
    let issuer = last.issuer();
    let device = "a device in between may open the connection (TLS inspection), or this is another installation";
    // A trusted CA has the name of the issuer, but its key has not signed the chain.
    if trusted.iter().any(|root| root.subject() == issuer) {
        let what = format!("it is signed by {issuer}, which is not the expected CA but has the same name");
        return wrong("other-ca-of-the-same-name", what).with_advice(device);
    }
    // The last certificate has signed itself, so the chain is complete.
    if last.subject() == issuer {
        return wrong("other-ca", format!("it is signed by another CA: {issuer}")).with_advice(device);
    }
    wrong("missing-intermediate", format!("the certificate of {issuer}, who signed it, is not sent and not known"))
        .with_advice("the server must send the intermediate certificates, too; or another CA signed it")
}

/// What the handshake has shown about the server.
#[derive(Debug, Default)]
struct HandshakeRecord {
    /// The certificates that the server has sent, beginning with that of the server itself.
    chain: Mutex<Vec<CertificateDer<'static>>>,
    /// Whether the server has asked for a certificate of the client.
    asked: AtomicBool,
}

impl ResolvesClientCert for HandshakeRecord {
    /// Notes that the server has asked for a certificate of the client, and sends none.
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<rustls::sign::CertifiedKey>> {
        self.asked.store(true, Ordering::Relaxed);
        None
    }

    /// Claims to have a certificate of the client, although `resolve` sends none.
    fn has_certs(&self) -> bool {
        true
    }
}

/// Accepts any chain, and keeps it.
#[derive(Debug)]
struct AcceptingVerifier {
    /// The algorithms that check signatures.
    provider: Arc<CryptoProvider>,
    /// Where the chain is kept.
    record: Arc<HandshakeRecord>,
}

impl ServerCertVerifier for AcceptingVerifier {
    /// Keeps the chain for [`verify_chain`], and accepts it unchecked.
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let chain = std::iter::once(end_entity)
            .chain(intermediates)
            .map(|certificate| certificate.clone().into_owned())
            .collect();
        if let Ok(mut record) = self.record.chain.lock() {
            *record = chain;
        }
        Ok(ServerCertVerified::assertion())
    }

    /// Checks as usual that the server has the key of its certificate, in TLS 1.2.
    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.provider.signature_verification_algorithms)
    }

    /// Checks as usual that the server has the key of its certificate, in TLS 1.3.
    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signed, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
