//! The operators for ensembles of decision trees.
//!
//! tract has no regressor. Its classifier follows the indexes of a file without checking them, and steps through the
//! leaves of all earlier trees to reach one.

mod ensemble;

use tract_onnx::Onnx;
use tract_onnx::model::ParsingContext;
use tract_onnx::pb::NodeProto;
use tract_onnx::tract_hir::internal::*;

use self::ensemble::Ensemble;

/// Here it has only the output with the scores.
pub(crate) const CLASSIFIER: &str = "TreeEnsembleClassifier";

pub(crate) fn register(onnx: &mut Onnx) {
    onnx.op_register.insert(CLASSIFIER, build);
    onnx.op_register.insert("TreeEnsembleRegressor", build);
}

fn build(_: &ParsingContext<'_>, node: &NodeProto) -> TractResult<(Box<dyn InferenceOp>, Vec<String>)> {
    let ensemble = Ensemble::read(node)?;
    let columns = ensemble.columns;
    let operator = inference_wrap(Trees(Arc::new(ensemble)), 1, move |_, solver, inputs, outputs| {
        check_input_arity(inputs, 1)?;
        check_output_arity(outputs, 1)?;
        solver.equals(&inputs[0].rank, 2)?;
        solver.equals(&outputs[0].rank, 2)?;
        solver.equals(&outputs[0].datum_type, DatumType::F32)?;
        solver.equals(&outputs[0].shape[0], &inputs[0].shape[0])?;
        solver.equals(&outputs[0].shape[1], columns.to_dim())
    });
    Ok((operator, Vec::new()))
}

#[derive(Clone, Debug)]
struct Trees(Arc<Ensemble>);

/// tract compares operators only to merge duplicates.
impl PartialEq for Trees {
    fn eq(&self, other: &Trees) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Trees {}

impl Op for Trees {
    fn name(&self) -> StaticName {
        "Trees".into()
    }

    op_as_typed_op!();
}

impl EvalOp for Trees {
    op_out_of_plan!();

    fn eval(&self, _: &EvalContext, inputs: TVec<TValue>) -> TractResult<TVec<TValue>> {
        let Trees(ensemble) = self;
        let input = inputs[0].cast_to::<f32>()?;
        let &[rows, features] = input.shape() else { bail!("trees need a matrix") };
        ensure!(features >= ensemble.features, "the trees need {} features", ensemble.features);
        let mut output = vec![0.0; rows * ensemble.columns];
        let matrix = input.try_as_plain_ram()?;
        for (row, scores) in matrix.as_slice::<f32>()?.chunks(features).zip(output.chunks_mut(ensemble.columns)) {
            ensemble.score(row, scores);
        }
        Ok(tvec!(Tensor::from_shape(&[rows, ensemble.columns], &output)?.into()))
    }
}

impl TypedOp for Trees {
    fn output_facts(&self, inputs: &[&TypedFact]) -> TractResult<TVec<TypedFact>> {
        Ok(tvec!(f32::fact([inputs[0].shape[0].clone(), self.0.columns.to_dim()])))
    }

    as_op!();
}
