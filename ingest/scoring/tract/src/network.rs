//! Loads an ONNX file into tract, and runs it on a matrix of features.

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};

use data_encoding::BASE64;
use tract_onnx::prelude::*;
use vigil_models::Recipe;

use crate::error::Error;
use crate::{graph, trees};

/// How far rounding may move a score between batches of different sizes.
const ROUNDING_MAX: f32 = 1e-3;
const REHEARSAL_ROWS: usize = 3;

/// A model that is ready to run.
pub(crate) struct Network {
    plan: Arc<TypedRunnableModel>,
    features: usize,
    column: Option<u32>,
}

impl Network {
    /// Loads a file that is given in Base64, and proves that it runs.
    pub(crate) fn load(onnx: &str, recipe: &Recipe) -> Result<Network, Error> {
        let bytes = BASE64.decode(onnx.as_bytes()).map_err(|_| Error::NotOnnx)?;
        let network = contain_panic(|| Network::compile(&bytes, recipe))?;
        network.rehearse()?;
        Ok(network)
    }

    fn compile(mut bytes: &[u8], recipe: &Recipe) -> Result<Network, Error> {
        let features = recipe.features.len();
        // The shapes in the file may fix the number of rows.
        let mut onnx = tract_onnx::onnx().with_ignore_output_shapes(true).with_ignore_value_info(true);
        trees::register(&mut onnx);
        let mut file = onnx.proto_model_for_read(&mut bytes).map_err(|_| Error::NotOnnx)?;
        let graph = file.graph.as_mut().ok_or(Error::NotOnnx)?;
        graph::check_input(graph, features)?;
        graph::prepare(graph, recipe.output.as_deref())?;
        let operators = graph.node.iter().map(|node| node.op_type.clone());
        let unknown: BTreeSet<String> = operators.filter(|name| !onnx.op_register.0.contains_key(name)).collect();
        if !unknown.is_empty() {
            return Err(Error::Operators(unknown.into_iter().collect()));
        }

        // Without a directory, tract refuses every reference to another file, wherever in the graph it stands.
        let model = onnx.parse(&file, None)?.model;
        let shape: [TDim; 2] = [model.symbols.sym("events").into(), features.into()];
        let plan = model.with_input_fact(0, f32::fact(shape).into())?.into_optimized()?.into_runnable()?;
        Ok(Network { plan, features, column: recipe.column })
    }

    /// Checks that an event gets the same score alone as in a batch.
    fn rehearse(&self) -> Result<(), Error> {
        let matrix: Vec<f32> = (0..REHEARSAL_ROWS * self.features).map(|cell| (cell / self.features) as f32).collect();
        let together = self.run(&matrix)?[0];
        let alone = self.run(&matrix[..self.features])?[0];
        if (together - alone).abs() > ROUNDING_MAX * alone.abs().max(1.0) {
            return Err(Error::NotRepeatable);
        }
        Ok(())
    }

    /// Returns one score for each row. There must be at least one.
    pub(crate) fn run(&self, matrix: &[f32]) -> Result<Vec<f32>, Error> {
        let rows = matrix.len() / self.features;
        let input = Tensor::from_shape(&[rows, self.features], matrix)?;
        let outputs = contain_panic(|| Ok(self.plan.run(tvec!(input.into()))?))?;
        let output = outputs[0].cast_to::<f32>()?;
        let columns = output.len() / rows;
        if output.shape().first() != Some(&rows) || columns == 0 {
            return Err(Error::OutputShape);
        }
        let column = match self.column {
            Some(column) if (column as usize) < columns => column as usize,
            // Of two classes, the second is the positive one.
            None if columns <= 2 => columns - 1,
            _ => return Err(Error::ChooseColumn { columns }),
        };
        Ok(output.to_plain_array_view::<f32>()?.iter().skip(column).step_by(columns).copied().collect())
    }
}

/// tract panics on some malformed models. That must not stop the other models.
fn contain_panic<T>(work: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(work)).unwrap_or(Err(Error::Panic))
}
