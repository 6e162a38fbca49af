//! Keeps a search within `ulimit -v` and `ulimit -d`. An allocation beyond them would abort the process.

/// The address space that the program and its two watching threads take apart from a search, in MiB.
const RESERVED_MIB: u64 = 224;
/// The address space that glibc's allocator asks for when a further thread begins, in MiB.
const THREAD_MIB: u64 = 128;
/// A table that grows exists twice for a moment, and the allocator keeps some of what was freed.
const OVERHEAD: u64 = 3;

/// Returns how many of these threads and bytes a search can have.
pub(crate) fn within_limits(threads: usize, bytes: u64) -> (usize, u64) {
    let limits = std::fs::read_to_string("/proc/self/limits").unwrap_or_default();
    let rows =
        limits.lines().filter_map(|line| line.strip_prefix("Max address space").or(line.strip_prefix("Max data size")));
    let soft_limits = rows.filter_map(|row| row.split_whitespace().next()?.parse::<u64>().ok());
    let Some(limit) = soft_limits.min() else { return (threads, bytes) };
    let free_mib = (limit >> 20).saturating_sub(RESERVED_MIB);
    // Threads get at most half of that.
    let further = (free_mib / 2 / THREAD_MIB).min(threads.saturating_sub(1) as u64);
    (1 + further as usize, bytes.min(((free_mib - further * THREAD_MIB) / OVERHEAD).max(1) << 20))
}
