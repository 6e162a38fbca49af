//! Describes the assumed lengths of outages as a probability distribution.
//!
//! Users without logs state such a distribution (`--length`), and `tune` computes from it how often each io_timeout
//! loses leases.

use scenarios::delays::Reconnect;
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
    /// Such outages as hosts see them, which then need time to reconnect. That time depends on the length, and on NFS
    /// many lengths end at the same moment, so the result is not uniform.
    Reconnecting {
        /// The shortest length, without that time.
        low: f64,
        /// The longest.
        high: f64,
        /// What decides that time. Each outage gets the longest that it can need.
        reconnect: Reconnect,
        /// The seconds that are added after it.
        margin: f64,
    },
}

/// Returns the longest time to reconnect after an outage. Both are in seconds.
pub(crate) fn time_to_reconnect(reconnect: Reconnect, outage: f64) -> f64 {
    reconnect.after((outage * 1e6) as u64).high as f64 / 1e6
}

impl Length {
    /// Returns the longest possible outage, in seconds. `None`: the distribution has no end.
    pub fn longest(self) -> Option<f64> {
        match self {
            Length::Between { high, .. } => Some(high),
            Length::Reconnecting { high, reconnect, margin, .. } => {
                Some(high + time_to_reconnect(reconnect, high).ceil() + margin)
            }
            Length::Lognormal { .. } | Length::Exponential { .. } => None,
        }
    }

    /// Returns the length of all outages, in seconds. `None`: they differ.
    pub(crate) fn constant(self) -> Option<f64> {
        match self {
            Length::Between { low, high } if low == high => Some(low),
            Length::Reconnecting { low, high, reconnect, margin } if low == high => {
                Some(low + time_to_reconnect(reconnect, low) + margin)
            }
            _ => None,
        }
    }

    /// Returns the longest time to reconnect after any of the outages, in whole seconds. `None`: it is not added, or
    /// all outages are equally long.
    pub fn longest_reconnect(self) -> Option<f64> {
        let Length::Reconnecting { low, high, reconnect, .. } = self else { return None };
        // The time peaks just after a step, and the last step comes long before ten minutes.
        let tenths = (0..6_000).map(|tenth| f64::from(tenth) / 10.0).filter(|outage| (low..high).contains(outage));
        let times = tenths.chain([low, high]).map(|outage| time_to_reconnect(reconnect, outage).ceil());
        times.reduce(f64::max).filter(|_| low < high)
    }

    /// Adds so many seconds to each outage, unless the distribution has no end.
    pub(crate) fn longer_by(self, added: f64) -> Length {
        match self {
            Length::Between { low, high } => Length::Between { low: low + added, high: high + added },
            Length::Reconnecting { low, high, reconnect, margin } => {
                Length::Reconnecting { low, high, reconnect, margin: margin + added }
            }
            Length::Lognormal { .. } | Length::Exponential { .. } => self,
        }
    }

    /// Returns the distribution in which each outage lasts `factor` times as long.
    pub(crate) fn times(self, factor: f64) -> Length {
        match self {
            Length::Lognormal { median, sigma } => Length::Lognormal { median: median * factor, sigma },
            Length::Exponential { mean } => Length::Exponential { mean: mean * factor },
            Length::Between { low, high } => Length::Between { low: low * factor, high: high * factor },
            Length::Reconnecting { low, high, reconnect, margin } => {
                Length::Reconnecting { low: low * factor, high: high * factor, reconnect, margin }
            }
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
            Length::Reconnecting { low, high, reconnect, margin } => {
                let is_longer = |outage| outage + time_to_reconnect(reconnect, outage) + margin > seconds;
                if is_longer(low) || !is_longer(high) {
                    return f64::from(u8::from(is_longer(low)));
                }
                // I/O never resumes sooner after a longer outage, so one length divides the range.
                let (mut shorter, mut longer) = (low, high);
                for _ in 0..24 {
                    let middle = (shorter + longer) / 2.0;
                    if is_longer(middle) { longer = middle } else { shorter = middle }
                }
                (high - shorter) / (high - low)
            }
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
            &Length::Reconnecting { low, high, .. } => {
                write!(f, "{}, plus the time to reconnect", Length::Between { low, high })
            }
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

    #[test]
    fn each_length_gets_its_own_time_to_reconnect() {
        let length = Length::Reconnecting { low: 10.0, high: 100.0, reconnect: Reconnect::Nfs3, margin: 0.0 };
        // After any outage from 51.2 s on, I/O resumes by 119 s.
        let share = (100.0 - 51.2) / 90.0;
        assert!([70.0, 118.0].iter().all(|seconds| (length.longer_than(*seconds) - share).abs() < 1e-4));
        assert_eq!((length.longer_than(10.0), length.longer_than(119.0)), (1.0, 0.0));
        assert!((length.longer_by(5.0).longer_than(123.0) - share).abs() < 1e-4);
    }
}
