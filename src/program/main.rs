//! The program `pygmy`: parses the command line, runs the command, and returns its exit code.

use std::{process::ExitCode, time::Duration};

use pygmy::cli::{Cli, Exit, interrupted, run};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// mimalloc returns free memory to the system only in the course of later allocations. Without
/// this, a node that falls idle after a rush would keep all the memory of the rush. The pages that
/// a worker thread still owns are returned only when that thread works again.
async fn return_free_memory() -> ! {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        mimalloc::collect(false);
    }
}

fn main() -> ExitCode {
    let cli = Cli::parse_with_tips();
    match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime.block_on(async {
            let interrupted = interrupted(&cli);
            tokio::select! {
                // Installs the signal handlers before the command starts.
                biased;
                // Exits immediately, because a thread may wait for input.
                code = interrupted => std::process::exit(code),
                exit = run(cli) => exit.into(),
                never = return_free_memory() => never,
            }
        }),
        Err(error) => {
            eprintln!("pygmy: cannot start the worker threads: {error}");
            Exit::No.into()
        }
    }
}
