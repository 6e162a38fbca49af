//! Describes the assumed lengths of outages as a probability distribution.
//!
//! Users without logs state such a distribution (`--length`), and `tune` computes from it how often each io_timeout
//! loses leases.

use std::fmt;
use std::str::FromStr;

/// The distribution of the lengths of outages, in seconds.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Length {
    /// Most outages are short, and a few are very long. The fail-overs of storage arrays are like that.
    Lognormal {
        /// Half of the outages are shorter than this.
        median: f64,
        /// The spread of the logarithm. With 1, 16 % of the outages last longer than 2.7 times the median.
        sigma: f64,
    },
    /// An outage ends in each second with the same probability.
    Exponential {
        /// The mean length.
        mean: f64,
    },
    /// All lengths between two values have the same probability.
    Between {
        /// The shortest length.
        low: f64,
        /// The longest length.
        high: f64,
    },
}

impl Length {
    /// Returns the longest possible outage, in seconds. `None`: the distribution has no end.
    pub fn longest(self) -> Option<f64> {
        if let Length::Between { high, .. } = self { Some(high) } else { None }
    }

    /// Returns the distribution in which each outage lasts `factor` times as long.
    pub(crate) fn times(self, factor: f64) -> Length {
        match self {
            Length::Lognormal { median, sigma } => Length::Lognormal { median: median * factor, sigma },
            Length::Exponential { mean } => Length::Exponential { mean: mean * factor },
            Length::Between { low, high } => Length::Between { low: low * factor, high: high * factor },
        }
    }

    /// Returns the share of outages that last longer than `seconds`, from 0 to 1.
    pub fn longer_than(&self, seconds: f64) -> f64 {
        match *self {
            _ if seconds <= 0.0 => 1.0,
            Length::Lognormal { median, sigma } => {
                // The upper tail of the normal distribution, for the logarithm of the length.
                libm::erfc((seconds / median).ln() / sigma / std::f64::consts::SQRT_2) / 2.0
            }
            Length::Exponential { mean } => (-seconds / mean).exp(),
            Length::Between { low, high } if high > low => ((high - seconds) / (high - low)).clamp(0.0, 1.0),
            // All outages have the same length, so the share is 1 or 0.
            Length::Between { low, .. } => f64::from(u8::from(seconds < low)),
        }
    }
}

impl FromStr for Length {
    type Err = String;

    /// Parses `70s`, `10s..100s`, `exponential:MEAN` or `lognormal:MEDIAN:SPREAD`. All numbers must be above zero.
    fn from_str(text: &str) -> Result<Length, String> {
        let seconds = |text: &str| {
            let with_unit = || scenarios::parse_micros(text).map(|micros| micros as f64 / 1e6);
            let number = text.trim_end_matches('s').parse::<f64>().ok().or_else(with_unit);
            number.filter(|number| number.is_finite() && *number > 0.0)
        };
        // Answers write a range as `123 to 143 s`.
        let text = text.replace(" to ", "..");
        let parts = text.split(':').collect::<Vec<_>>();
        let length = match parts[..] {
            ["lognormal", median, sigma] => {
                seconds(median).zip(seconds(sigma)).map(|(median, sigma)| Length::Lognormal { median, sigma })
            }
            ["exponential", mean] => seconds(mean).map(|mean| Length::Exponential { mean }),
            [one] => match one.split_once("..") {
                Some((low, high)) => seconds(low).zip(seconds(high)).filter(|(low, high)| low <= high),
                None => seconds(one).map(|length| (length, length)),
            }
            .map(|(low, high)| Length::Between { low, high }),
            _ => None,
        };
        length
            .ok_or_else(|| "expected 70s, 10s..100s, exponential:20s or lognormal:8s:1 (median and spread)".to_owned())
    }
}

impl fmt::Display for Length {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Length::Lognormal { median, sigma } => write!(f, "lognormal, median {median} s, spread {sigma}"),
            Length::Exponential { mean } => write!(f, "exponential, mean {mean} s"),
            Length::Between { low, high } if low == high => write!(f, "{low} s"),
            Length::Between { low, high } => write!(f, "{low} to {high} s"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_are_read_and_refused() {
        assert_eq!("lognormal:8s:1".parse(), Ok(Length::Lognormal { median: 8.0, sigma: 1.0 }));
        assert_eq!("70s".parse(), Ok(Length::Between { low: 70.0, high: 70.0 }));
        assert_eq!("2 min 3 s".parse(), Ok(Length::Between { low: 123.0, high: 123.0 }));
        assert_eq!("123 to 143 s".parse(), Ok(Length::Between { low: 123.0, high: 143.0 }));
        for bad in ["", "0s", "-1s", "100s..10s", "lognormal:8s", "normal:8s:1", "nans"] {
            assert!(bad.parse::<Length>().is_err(), "{bad}");
        }
        let length = Length::Lognormal { median: 8.0, sigma: 1.0 };
        assert!((length.longer_than(8.0) - 0.5).abs() < 1e-12 && (length.longer_than(82.0) - 0.01).abs() < 0.0005);
    }
}
