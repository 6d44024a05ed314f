//! The validity period of a certificate (RFC 5280, section 4.1), which rustls does not expose.
//!
//! It is read from the operator's own files, for messages. rustls verifies those of the other side.

use der::{Decode, Tag, Tagged, asn1::AnyRef};
use jiff::{SignedDuration, Timestamp};

/// The longest time of warnings before the expiry. A certificate with a short life gets them in
/// its last quarter, because automatic renewals are usually due a third before the end.
const WARNING_MAX: SignedDuration = SignedDuration::from_hours(30 * 24);

/// The first and the last instant at which a certificate is valid.
#[derive(Debug, Clone, Copy)]
pub struct Validity {
    pub from: Timestamp,
    pub until: Timestamp,
}

impl Validity {
    /// Reads it from a certificate in DER.
    pub fn of(der: &[u8]) -> Option<Self> {
        let certificate = Vec::<AnyRef>::from_der(der).ok()?;
        let fields: Vec<AnyRef> = certificate.first()?.decode_as().ok()?;
        // The sequences before it are the algorithm and the issuer.
        let validity = fields.iter().filter(|field| field.tag() == Tag::Sequence).nth(2)?;
        let times: Vec<AnyRef> = validity.decode_as().ok()?;
        Some(Self { from: time(times.first()?)?, until: time(times.get(1)?)? })
    }

    pub fn check(self, now: Timestamp) -> Result<(), String> {
        let reason = match self {
            Self { until, .. } if now > until => format!("expired at {until}; renew it"),
            Self { from, .. } if now < from => format!("is not valid before {from}; wait"),
            Self { .. } => return Ok(()),
        };
        Err(format!("the certificate {reason}, or correct the clock of this machine"))
    }

    pub(super) fn ends_soon(self, now: Timestamp) -> bool {
        self.until.duration_since(now) < WARNING_MAX.min(self.until.duration_since(self.from) / 4)
    }
}

/// The types of `der` refuse years before 1970.
fn time(field: &AnyRef) -> Option<Timestamp> {
    let text = str::from_utf8(field.value()).ok()?;
    let century = match field.tag() {
        Tag::UtcTime if text < "50" => "20",
        Tag::UtcTime => "19",
        _ => "",
    };
    let text = format!("{century}{text}");
    match text.split_at_checked(8)? {
        // "No expiry", which is beyond the range of a timestamp.
        ("99991231", _) => Some(Timestamp::MAX),
        (date, time) => format!("{date}T{time}").parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    use super::*;

    #[test]
    fn both_forms_of_time_are_read() {
        let day = |date: &str| format!("{date}T00:00:00Z").parse::<Timestamp>().unwrap();
        let mut params = CertificateParams::default();
        params.not_before = date_time_ymd(1999, 2, 3);
        params.not_after = date_time_ymd(2051, 4, 5);
        let cert = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        let validity = Validity::of(cert.der()).unwrap();
        assert_eq!((validity.from, validity.until), (day("1999-02-03"), day("2051-04-05")));
        assert!(!validity.ends_soon(day("2051-03-01")) && validity.ends_soon(day("2051-03-10")));
        assert!((0..cert.der().len()).all(|end| Validity::of(&cert.der()[..end]).is_none()));
    }
}
