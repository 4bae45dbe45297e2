//! Tests that the settings of the rate limits take effect.

use vigil_tests::eventually;

use crate::inputs::Node;

#[test]
fn each_setting_limits_its_own_kind_of_client() {
    for (setting, client) in [("requests_per_token", "this token"), ("requests_per_address", "this address")] {
        let node = Node::start(&format!("limits: {{{setting}: 1}}\n"));
        let admin = node.first_admin();
        eventually("a request is refused", || {
            let answer = node.get(&admin, "/v1/status", &[]);
            answer.status == 429 && answer.text.contains(client)
        });
    }
}
