//! Passes a descriptor over a Unix socket. So the sockets of a program get into the sandbox, and the socket of a forked
//! child gets to the simulated kernel. The library that is preloaded into the programs compiles this file, too.

#![allow(unsafe_code)]

/// The C library's `cmsghdr`, with one descriptor as its data.
#[repr(C)]
struct Rights {
    length: usize,
    level: i32,
    kind: i32,
    descriptor: i32,
}

unsafe extern "C" {
    fn sendmsg(socket: i32, message: *mut [usize; 7], flags: i32) -> isize;
    fn recvmsg(socket: i32, message: *mut [usize; 7], flags: i32) -> isize;
}

const SOL_SOCKET: i32 = 1;
const SCM_RIGHTS: i32 = 1;
const MSG_NOSIGNAL: i32 = 0x4000;
const MSG_CMSG_CLOEXEC: i32 = 0x4000_0000;

/// Builds a `msghdr` with one byte and `descriptor`, and calls `transfer` to send it or to receive into it. Returns the
/// descriptor that the message contains afterwards. `None`: the byte was not transferred, or no descriptor came with
/// it.
fn with_message(descriptor: i32, transfer: impl FnOnce(*mut [usize; 7]) -> isize) -> Option<i32> {
    let mut byte = 0_u8;
    let mut vector = [&raw mut byte as usize, 1];
    // The length is that of the fields, without the padding at the end.
    let mut rights = Rights { length: 20, level: SOL_SOCKET, kind: SCM_RIGHTS, descriptor };
    // No address, one `iovec`, the control data with its size, and no flags.
    let mut message = [0, 0, &raw mut vector as usize, 1, &raw mut rights as usize, size_of::<Rights>(), 0];
    (transfer(&raw mut message) == 1 && rights.descriptor >= 0).then_some(rights.descriptor)
}

/// Sends a descriptor over a socket. Returns whether it was sent.
pub(crate) fn send(socket: i32, descriptor: i32) -> bool {
    // SAFETY: the message and all that it points to live until the call returns.
    with_message(descriptor, |message| unsafe { sendmsg(socket, message, MSG_NOSIGNAL) }).is_some()
}

/// Receives a descriptor over a socket, and returns it. The caller owns it. `None`: the sender is gone.
pub(crate) fn receive(socket: i32) -> Option<i32> {
    // SAFETY: as above. The -1 stays in the message if no descriptor arrives.
    with_message(-1, |message| unsafe { recvmsg(socket, message, MSG_CMSG_CLOEXEC) })
}
