#!/bin/sh
# Builds the engine for report pages and puts it beside the program, where `leaselab report` finds it.
#
# Takes the target of rustup if it is there (rustup target add wasm32-unknown-unknown), and Debian's packages otherwise
# (apt-get install rustc-web rust-web-src), which bring the sources of the standard library instead of a built one.
set -eu
cd "$(dirname "$0")/../../.."
output=${1:-target/release/leaselab-engine.b64}
# Further arguments are for cargo.
[ $# -eq 0 ] || shift
target=wasm32-unknown-unknown
if [ -d "$(rustc --print sysroot)/lib/rustlib/$target/lib" ]; then
    cargo build --quiet --profile wasm --target $target -p leaselab-page-engine "$@"
else
    host=$(rustc -vV | sed -n 's/^host: //p')
    linker=$(rustc --print sysroot)/lib/rustlib/$host/bin/rust-lld
    RUSTC=/usr/bin/rustc RUSTC_BOOTSTRAP=1 CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_LINKER=$linker \
        cargo build --quiet --profile wasm --target $target -Zbuild-std=std,panic_abort -p leaselab-page-engine "$@"
fi
gzip -9nc target/$target/wasm/page_engine.wasm | base64 -w 0 > "$output"
echo "$output: $(wc -c < "$output") bytes"
