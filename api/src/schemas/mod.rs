//! Generates `openapi.json` and the types of the web interface from the declarations of the routes.
//!
//! Only the tests here run the descriptions. They fail if a committed file is stale, and `UPDATE_EXPECT=1` rewrites it.
//! The program serves the committed document, so it has no code for descriptions or schemas.
//!
//! The schemas come from `schemars`, but no library fits the rest. `aide` builds the document together with the router,
//! which would put the code of every schema into the program, and it learns from typed extractors, whereas our handlers
//! take the whole request. `utoipa` needs its own derive on every type, beside that of `schemars`.

pub(crate) mod common;
#[cfg(test)]
mod generator;
#[cfg(test)]
mod layout;
#[cfg(test)]
pub(crate) mod openapi;
#[cfg_attr(not(test), expect(dead_code, reason = "only the tests read the descriptions"))]
mod operation;
pub(crate) mod query_parameters;
pub(crate) mod rows;
#[cfg(test)]
mod typescript;

pub(crate) use operation::{AnyObject, Content, Either, Operation, json_text};

#[cfg(test)]
mod tests {
    use expect_test::expect_file;

    use super::{layout, openapi, typescript};
    use crate::router::routes;

    #[test]
    fn openapi_is_current() {
        let document = openapi::document(routes().described);
        expect_file!["../../openapi.json"].assert_eq(&layout::text(&document));
    }

    #[test]
    fn web_types_are_current() {
        let document = openapi::document(routes().described);
        let schemas = serde_json::from_value(document["components"]["schemas"].clone()).expect("schemas by name");
        expect_file!["../../../web/src/lib/api/types.ts"].assert_eq(&typescript::module(&schemas));
    }
}
