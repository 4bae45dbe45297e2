//! Checks the graph of an ONNX file, and reduces it to operators that tract has.

mod rewrite;

use std::collections::BTreeSet;

use tract_onnx::pb::tensor_proto::DataType;
use tract_onnx::pb::tensor_shape_proto::dimension;
use tract_onnx::pb::{GraphProto, ValueInfoProto, type_proto};

use crate::error::Error;

/// Checks that the only input is a matrix with a column for each feature.
pub(crate) fn check_input(graph: &GraphProto, features: usize) -> Result<(), Error> {
    let is_weight = |name: &str| graph.initializer.iter().any(|weight| weight.name == name);
    let inputs: Vec<&ValueInfoProto> = graph.input.iter().filter(|input| !is_weight(&input.name)).collect();
    let [input] = inputs[..] else { return Err(Error::Input) };
    if let Some(shape) = tensor_type(input).and_then(|tensor| tensor.shape.as_ref()) {
        let [_, columns] = &shape.dim[..] else { return Err(Error::Input) };
        if let Some(dimension::Value::DimValue(takes)) = columns.value
            && takes != features as i64
        {
            return Err(Error::FeatureCount { takes, named: features });
        }
    }
    if has_floats(input) { Ok(()) } else { Err(Error::InputType) }
}

/// Leaves only the output with the score, and the operators that it needs.
pub(crate) fn prepare(graph: &mut GraphProto, output: Option<&str>) -> Result<(), Error> {
    if graph.initializer.iter().any(|weight| !weight.external_data.is_empty()) {
        return Err(Error::ExternalData);
    }
    let name = choose_output(graph, output)?;
    let needed = prune(graph, &name);
    graph.output = vec![ValueInfoProto { name, ..ValueInfoProto::default() }];
    for node in std::mem::take(&mut graph.node) {
        // Their operators would escape these checks.
        if node.attribute.iter().any(|attribute| attribute.g.is_some()) {
            return Err(Error::Unsupported("a loop or a branch"));
        }
        // Labels are replaced or removed below.
        if node.op_type.ends_with("Classifier") && node.output.first().is_some_and(|label| needed.contains(label)) {
            return Err(Error::Unsupported("the label of a classifier to compute its score"));
        }
        rewrite::append(graph, node)?;
    }
    Ok(())
}

fn choose_output(graph: &GraphProto, wanted: Option<&str>) -> Result<String, Error> {
    let is_zipped = |name: &String| graph.node.iter().any(|it| it.op_type == "ZipMap" && it.output.contains(name));
    let scores = graph.output.iter().filter(|output| has_floats(output) || is_zipped(&output.name));
    let names: Vec<String> = scores.map(|output| output.name.clone()).collect();
    match (wanted, &names[..]) {
        (_, []) => Err(Error::NoOutput),
        (None, [only]) => Ok(only.clone()),
        (Some(wanted), _) if names.iter().any(|name| name == wanted) => Ok(wanted.to_owned()),
        _ => Err(Error::ChooseOutput(names)),
    }
}

/// Removes the operators that `output` does not depend on, and returns the values that it does depend on.
fn prune(graph: &mut GraphProto, output: &str) -> BTreeSet<String> {
    let mut needed = BTreeSet::from([output.to_owned()]);
    // ONNX lists each operator after those that it reads from.
    for node in std::mem::take(&mut graph.node).into_iter().rev() {
        if node.output.iter().any(|value| needed.contains(value)) {
            needed.extend(node.input.iter().cloned());
            graph.node.push(node);
        }
    }
    graph.node.reverse();
    needed
}

fn tensor_type(value: &ValueInfoProto) -> Option<&type_proto::Tensor> {
    let type_proto::Value::TensorType(tensor) = value.r#type.as_ref()?.value.as_ref()?;
    Some(tensor)
}

fn has_floats(value: &ValueInfoProto) -> bool {
    tensor_type(value).is_some_and(|tensor| tensor.elem_type == DataType::Float as i32)
}
