//! The `vigil` program without its built-in manual, for the tests that do not read it.
//!
//! An edit of the manual leaves this program as it is, so `scripts/test` need not repeat those tests.

#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> std::process::ExitCode {
    vigil::run_command_line(vigil_web_embed::PAGES).code().into()
}
