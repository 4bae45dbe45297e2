//! Query and alert APIs compatible with other products. Their ingest endpoints are in `inputs`.

pub(crate) mod alertmanager;
pub(crate) mod gaps;
mod gzip;
pub(crate) mod jaeger;
pub(crate) mod loki;
pub(crate) mod otlp_messages;
pub(crate) mod prometheus;
pub(crate) mod stream_labels;
pub(crate) mod tempo;
pub(crate) mod victoria;

use crate::http::routes::Routes;

pub(crate) fn routes(api: &mut Routes) {
    alertmanager::routes(api);
    jaeger::routes(api);
    loki::routes(api);
    prometheus::routes(api);
    tempo::routes(api);
    victoria::routes(api);
}
