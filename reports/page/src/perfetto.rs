//! Exports the timeline of a page for Perfetto's viewer, in its native format: a sequence of packets in protocol
//! buffers. The module is in this crate because its input is the page's data about a run, a [`Recording`].
//!
//! The encoder is written by hand, because five kinds of fields are enough. A packet has a time and either a track or
//! an event on a track (`perfetto/trace/trace_packet.proto`, `track_event.proto`).

use crate::Recording;
use std::collections::BTreeMap;

/// The types of track events: the beginning of a slice, its end, and a single moment.
const BEGIN: u64 = 1;
const END: u64 = 2;
const INSTANT: u64 = 3;

/// The numbers of the fields of a `TracePacket`.
const PACKET_NANOSECONDS: u64 = 8;
const PACKET_SEQUENCE: u64 = 10;
const PACKET_EVENT: u64 = 11;
const PACKET_TRACK: u64 = 60;
/// The numbers of the fields of a `TrackDescriptor`.
const TRACK_UUID: u64 = 1;
const TRACK_NAME: u64 = 2;
const TRACK_PARENT: u64 = 5;
/// The numbers of the fields of a `TrackEvent`.
const EVENT_TYPE: u64 = 9;
const EVENT_TRACK: u64 = 11;
const EVENT_NAME: u64 = 23;

/// Returns the content of a Perfetto trace file for a recording.
pub fn trace(recording: &Recording) -> Vec<u8> {
    let mut out = Vec::new();
    let mut uuids = BTreeMap::new();

    // All packets belong to one sequence.
    let sequence = number_field(PACKET_SEQUENCE, 1);

    // Declare a track for each group, and below it one for each lane. Groups count from 1, lanes from 1,000.
    for (index, group) in recording.groups.iter().enumerate() {
        let uuid = index as u64 + 1;
        let track = [number_field(TRACK_UUID, uuid), text_field(TRACK_NAME, group)].concat();
        write_packet(&mut out, &[&sequence, &bytes_field(PACKET_TRACK, &track)]);
    }
    for (index, (group, name, _)) in recording.lanes.iter().enumerate() {
        let uuid = 1_000 + index as u64;
        uuids.insert(index, uuid);
        let name = if name.is_empty() { "more" } else { name };
        let parent = number_field(TRACK_PARENT, *group as u64 + 1);
        let track = [number_field(TRACK_UUID, uuid), text_field(TRACK_NAME, name), parent].concat();
        write_packet(&mut out, &[&sequence, &bytes_field(PACKET_TRACK, &track)]);
    }

    // Collect the events: time, type, track and name. A bar becomes a slice, everything else single moments.
    let mut events = Vec::new();
    for (lane, start, end, _, words) in &recording.bars {
        events.push((*start, BEGIN, uuids[lane], words.as_str()));
        events.push((*end, END, uuids[lane], ""));
    }
    for (group, start, end, _, words) in &recording.bands {
        events.push((*start, INSTANT, *group as u64 + 1, words.as_str()));
        events.push((*end, INSTANT, *group as u64 + 1, "over"));
    }
    for (lane, at, _, words) in &recording.marks {
        events.push((*at, INSTANT, uuids[lane], words.as_str()));
    }
    if let Some(at) = recording.verdict.at {
        // The verdict belongs to no declared track.
        events.push((at, INSTANT, 0, &recording.verdict.what));
    }
    // If two events have the same time, the end of a bar comes first. Otherwise the next bar would be nested in it.
    events.sort_by_key(|(at, kind, track, _)| (*at, *kind != END, *track));
    for (at, kind, track, name) in events {
        let name = if name.is_empty() { Vec::new() } else { text_field(EVENT_NAME, name) };
        let event = [number_field(EVENT_TYPE, kind), number_field(EVENT_TRACK, track), name].concat();
        write_packet(
            &mut out,
            &[&number_field(PACKET_NANOSECONDS, at * 1_000), &sequence, &bytes_field(PACKET_EVENT, &event)],
        );
    }
    out
}

/// Appends a `TracePacket` that consists of these encoded fields. The packets are the field 1 of a trace.
fn write_packet(out: &mut Vec<u8>, fields: &[&[u8]]) {
    out.extend(bytes_field(1, &fields.concat()));
}

/// Encodes a number as in protocol buffers: seven bits in each byte, the lowest first. The highest bit of a byte says
/// that another byte follows.
fn varint(mut value: u64) -> Vec<u8> {
    let mut out = Vec::new();
    while value >= 128 {
        out.push(value as u8 & 127 | 128);
        value >>= 7;
    }
    out.push(value as u8);
    out
}

fn number_field(field: u64, value: u64) -> Vec<u8> {
    // The lowest three bits of the key are the wire type: 0 for an integer.
    [varint(field << 3), varint(value)].concat()
}

/// Encodes the field with the number `field` as bytes with their length, as for a nested message.
fn bytes_field(field: u64, value: &[u8]) -> Vec<u8> {
    // The lowest three bits of the key are the wire type: 2 for bytes with a length.
    [&varint(field << 3 | 2)[..], &varint(value.len() as u64), value].concat()
}

fn text_field(field: u64, value: &str) -> Vec<u8> {
    bytes_field(field, value.as_bytes())
}
