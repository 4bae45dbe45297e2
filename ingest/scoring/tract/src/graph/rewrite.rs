//! Replaces the operators of scikit-learn's models that tract lacks by ones that it has.

use tract_onnx::pb::attribute_proto::AttributeType;
use tract_onnx::pb::tensor_proto::DataType;
use tract_onnx::pb::{AttributeProto, GraphProto, NodeProto, TensorProto};

use crate::error::Error;
use crate::trees;

/// Bounds the table that replaces a `LabelEncoder`.
const LOOKUP_KEY_MAX: i64 = 1 << 20;

/// Appends an operator to the graph, or others with the same result.
pub(super) fn append(graph: &mut GraphProto, node: NodeProto) -> Result<(), Error> {
    match node.op_type.as_str() {
        // It only attaches the names of the classes to the columns.
        "ZipMap" => Chain::replacing(graph, &node)?.finish(),
        "Scaler" => scaler(graph, &node)?,
        "LabelEncoder" => label_encoder(graph, &node)?,
        trees::CLASSIFIER => {
            let without_label = node.output.iter().skip(1).cloned().collect();
            graph.node.push(NodeProto { output: without_label, ..node });
        }
        "LinearClassifier" => graph.node.push(number_classes(node)),
        _ => graph.node.push(node),
    }
    Ok(())
}

/// tract fails on classes with names, and a score does not need them.
fn number_classes(mut node: NodeProto) -> NodeProto {
    if let Some(labels) = node.attribute.iter_mut().find(|labels| labels.name == "classlabels_strings") {
        *labels = AttributeProto {
            name: "classlabels_ints".into(),
            r#type: AttributeType::Ints.into(),
            ints: (0..labels.strings.len() as i64).collect(),
            ..AttributeProto::default()
        };
    }
    node
}

fn scaler(graph: &mut GraphProto, node: &NodeProto) -> Result<(), Error> {
    let mut chain = Chain::replacing(graph, node)?;
    chain.then("Sub", floats(node.get_attr_vec("offset")?));
    chain.then("Mul", floats(node.get_attr_vec("scale")?));
    chain.finish();
    Ok(())
}

/// Isolation forests look up the depth of a leaf by its number.
fn label_encoder(graph: &mut GraphProto, node: &NodeProto) -> Result<(), Error> {
    let keys: &[i64] = node.get_attr_opt_slice("keys_int64s")?.unwrap_or_default();
    let values: &[f32] = node.get_attr_opt_slice("values_floats")?.unwrap_or_default();
    if keys.is_empty() || keys.len() != values.len() || keys.iter().any(|key| !(0..=LOOKUP_KEY_MAX).contains(key)) {
        return Err(Error::Unsupported("a LabelEncoder of other things than small integers"));
    }
    // The last entry holds the default. Larger inputs are clamped to it, and smaller ones to -1, which also means it.
    let last = keys.iter().max().map_or(0, |key| key + 1);
    let mut table = vec![node.get_attr_opt("default_float")?.unwrap_or(0.0); last as usize + 1];
    for (key, value) in keys.iter().zip(values) {
        table[*key as usize] = *value;
    }
    let mut chain = Chain::replacing(graph, node)?;
    chain.then("Min", integers(vec![last]));
    chain.then("Max", integers(vec![-1]));
    // The table is its first operand.
    chain.then("Gather", floats(table)).input.reverse();
    chain.finish();
    Ok(())
}

/// Operators that stand in for one, each reading the result of the one before.
struct Chain<'a> {
    graph: &'a mut GraphProto,
    latest: String,
    output: String,
}

impl<'a> Chain<'a> {
    fn replacing(graph: &'a mut GraphProto, node: &NodeProto) -> Result<Chain<'a>, Error> {
        let ([input], [output]) = (&node.input[..], &node.output[..]) else { return Err(Error::Malformed("operator")) };
        Ok(Chain { graph, latest: input.clone(), output: output.clone() })
    }

    fn push(&mut self, operator: &str) -> &mut NodeProto {
        let position = self.graph.node.len();
        let name = format!("{}/step{position}", self.output);
        let input = std::mem::replace(&mut self.latest, name.clone());
        self.graph.node.push(NodeProto {
            input: vec![input],
            output: vec![name.clone()],
            name,
            op_type: operator.into(),
            ..NodeProto::default()
        });
        &mut self.graph.node[position]
    }

    /// Adds an operator whose second operand is a constant.
    fn then(&mut self, operator: &str, constant: TensorProto) -> &mut NodeProto {
        let name = format!("{}/constant{}", self.output, self.graph.node.len());
        self.graph.initializer.push(TensorProto { name: name.clone(), ..constant });
        let node = self.push(operator);
        node.input.push(name);
        node
    }

    fn finish(mut self) {
        let output = vec![self.output.clone()];
        self.push("Identity").output = output;
    }
}

fn floats(float_data: Vec<f32>) -> TensorProto {
    let dims = vec![float_data.len() as i64];
    TensorProto { dims, data_type: DataType::Float.into(), float_data, ..TensorProto::default() }
}

fn integers(int64_data: Vec<i64>) -> TensorProto {
    let dims = vec![int64_data.len() as i64];
    TensorProto { dims, data_type: DataType::Int64.into(), int64_data, ..TensorProto::default() }
}
