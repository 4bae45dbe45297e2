//! Tests that a node serves the manual.

use vigil_tests::{NodeOptions, NodeProcess};

#[test]
fn the_manual_is_served_beside_any_build_of_the_pages() {
    let place = tempfile::tempdir().expect("a directory");
    let pages = place.path().join("dist");
    std::fs::create_dir(&pages).expect("writable");
    std::fs::write(pages.join("index.html"), "<html><head></head><body></body></html>").expect("writable");
    let settings = place.path().join("vigil.yaml");
    std::fs::write(&settings, "web:\n  public_url: https://logs.example.com/vigil\n").expect("writable");
    let options = NodeOptions {
        arguments: vec!["--config".to_owned(), settings.display().to_string()],
        environment: vec![("VIGIL_UI_DIR".to_owned(), pages.display().to_string())],
        ..NodeOptions::default()
    };
    let node = NodeProcess::start_with(&place.path().join("data"), &options);
    let fetch = |path: &str, accept: &str| node.client().get_with(path, &[], &[("accept", accept)]).expect("reachable");

    assert!(fetch("/vigil/_manual/guides/web.md", "*/*").text.starts_with("# The web interface\n"));
    assert!(fetch("/_manual/outline.txt", "*/*").text.contains("\nguides/web.md\n# The web interface\n## "));
    assert_eq!(fetch("/_manual/nothing.md", "text/html,*/*;q=0.8").status, 404);
}
