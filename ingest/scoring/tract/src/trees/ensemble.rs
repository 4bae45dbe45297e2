//! Reads an ensemble of decision trees from the attributes of its operator, and scores rows with it.

use std::collections::BTreeMap;

use tract_onnx::pb::NodeProto;
use tract_onnx::pb_helpers::AttrTVecType;

use super::CLASSIFIER;
use crate::error::Error;

const MALFORMED: Error = Error::Malformed("decision tree");
const COLUMNS_MAX: usize = 10_000;

/// For the numbers of a tree and of a node in it, the position in [`Ensemble::nodes`].
type Positions = BTreeMap<(usize, usize), usize>;

#[derive(Debug)]
pub(super) struct Ensemble {
    /// How many numbers a row must have.
    pub(super) features: usize,
    /// The number of classes or targets.
    pub(super) columns: usize,
    nodes: Vec<Node>,
    roots: Vec<usize>,
    /// What the leaves are added to. Two classes may share one sum, which is that of the second.
    base: Vec<f32>,
    transform: Transform,
}

#[derive(Debug)]
enum Node {
    /// Both ways lead to a node with a higher number, so every walk ends.
    Branch { feature: usize, test: fn(&f32, &f32) -> bool, threshold: f32, nan_passes: bool, yes: usize, no: usize },
    /// The weights, each with the sum that it is added to.
    Leaf(Vec<(usize, f32)>),
}

/// How the sums become scores.
#[derive(Debug)]
enum Transform {
    None,
    Logistic,
    Softmax,
    /// The shared sum is a probability.
    SharedProbability,
    /// The shared sum is a margin around zero.
    SharedMargin,
    SharedLogistic,
}

impl Ensemble {
    pub(super) fn read(operator: &NodeProto) -> Result<Ensemble, Error> {
        if operator.attribute.iter().any(|attribute| attribute.name.ends_with("_as_tensor")) {
            return Err(Error::Unsupported("a tree of 64-bit numbers"));
        }
        if operator.get_attr_opt("aggregate_function")?.unwrap_or("SUM") != "SUM" {
            return Err(Error::Unsupported("another aggregate of trees than their sum"));
        }
        let is_classifier = operator.op_type == CLASSIFIER;
        let columns: usize = if is_classifier {
            let labels = operator.attribute.iter().filter(|attribute| attribute.name.starts_with("classlabels_"));
            labels.map(|labels| labels.ints.len() + labels.strings.len()).sum()
        } else {
            operator.get_attr("n_targets")?
        };
        let (mut nodes, positions) = read_nodes(operator)?;
        let weights = fill_leaves(operator, if is_classifier { "class" } else { "target" }, &positions, &mut nodes)?;
        if !(1..=COLUMNS_MAX).contains(&columns) || weights.iter().any(|(sum, _)| *sum >= columns) {
            return Err(MALFORMED);
        }

        let is_shared = is_classifier && columns == 2 && weights.iter().all(|(sum, _)| *sum == 0);
        let transform = match (operator.get_attr_opt("post_transform")?.unwrap_or("NONE"), is_shared) {
            ("NONE", false) => Transform::None,
            ("LOGISTIC", false) => Transform::Logistic,
            ("SOFTMAX", false) => Transform::Softmax,
            ("NONE", true) if weights.iter().all(|(_, weight)| *weight >= 0.0) => Transform::SharedProbability,
            ("NONE", true) => Transform::SharedMargin,
            ("LOGISTIC", true) => Transform::SharedLogistic,
            _ => return Err(Error::Unsupported("an unusual `post_transform` of trees")),
        };
        let base = list_or_default(operator, "base_values", if is_shared { 1 } else { columns })?;
        let roots = roots(&positions);
        let features = operator.get_attr_vec::<usize>("nodes_featureids")?.into_iter().max().unwrap_or(0) + 1;
        Ok(Ensemble { features, columns, nodes, roots, base, transform })
    }

    /// Fills `scores`, which has one place for each column.
    pub(super) fn score(&self, row: &[f32], scores: &mut [f32]) {
        scores[..self.base.len()].copy_from_slice(&self.base);
        for (sum, weight) in self.roots.iter().flat_map(|root| self.leaf(*root, row)) {
            scores[*sum] += weight;
        }
        let shared = scores[0];
        match self.transform {
            Transform::None => {}
            Transform::Logistic => scores.iter_mut().for_each(|score| *score = logistic(*score)),
            Transform::Softmax => softmax(scores),
            Transform::SharedProbability => scores.copy_from_slice(&[1.0 - shared, shared]),
            Transform::SharedMargin => scores.copy_from_slice(&[-shared, shared]),
            Transform::SharedLogistic => scores.copy_from_slice(&[logistic(-shared), logistic(shared)]),
        }
    }

    fn leaf(&self, mut position: usize, row: &[f32]) -> &[(usize, f32)] {
        loop {
            match &self.nodes[position] {
                Node::Leaf(weights) => return weights,
                Node::Branch { feature, test, threshold, nan_passes, yes, no } => {
                    let value = row[*feature];
                    let passes = if value.is_nan() { *nan_passes } else { test(&value, threshold) };
                    position = if passes { *yes } else { *no };
                }
            }
        }
    }
}

/// The leaves have no weights yet.
fn read_nodes(operator: &NodeProto) -> Result<(Vec<Node>, Positions), Error> {
    let modes: Vec<&str> = operator.get_attr_vec("nodes_modes")?;
    let count = modes.len();
    let trees: Vec<usize> = list(operator, "nodes_treeids", count)?;
    let numbers: Vec<usize> = list(operator, "nodes_nodeids", count)?;
    let features: Vec<usize> = list(operator, "nodes_featureids", count)?;
    let thresholds: Vec<f32> = list(operator, "nodes_values", count)?;
    let if_passed: Vec<usize> = list(operator, "nodes_truenodeids", count)?;
    let if_failed: Vec<usize> = list(operator, "nodes_falsenodeids", count)?;
    let nan_passes: Vec<bool> = list_or_default(operator, "nodes_missing_value_tracks_true", count)?;
    let positions: Positions = (0..count).map(|at| ((trees[at], numbers[at]), at)).collect();
    if positions.len() != count {
        return Err(MALFORMED);
    }

    let node = |at: usize| {
        let test: fn(&f32, &f32) -> bool = match modes[at] {
            "LEAF" => return Ok(Node::Leaf(Vec::new())),
            "BRANCH_LEQ" => f32::le,
            "BRANCH_LT" => f32::lt,
            "BRANCH_GTE" => f32::ge,
            "BRANCH_GT" => f32::gt,
            "BRANCH_EQ" => f32::eq,
            "BRANCH_NEQ" => f32::ne,
            _ => return Err(MALFORMED),
        };
        let child = |number: usize| match positions.get(&(trees[at], number)) {
            Some(position) if number > numbers[at] => Ok(*position),
            _ => Err(MALFORMED),
        };
        let yes = child(if_passed[at])?;
        let no = child(if_failed[at])?;
        Ok(Node::Branch { feature: features[at], test, threshold: thresholds[at], nan_passes: nan_passes[at], yes, no })
    };
    let nodes = (0..count).map(node).collect::<Result<_, _>>()?;
    Ok((nodes, positions))
}

/// Gives the leaves their weights, and returns all of those.
fn fill_leaves(
    operator: &NodeProto,
    prefix: &str,
    positions: &Positions,
    nodes: &mut [Node],
) -> Result<Vec<(usize, f32)>, Error> {
    let weights: Vec<f32> = operator.get_attr_vec(&format!("{prefix}_weights"))?;
    let count = weights.len();
    let numbers = |name: &str| list::<usize>(operator, &format!("{prefix}_{name}"), count);
    let weights: Vec<(usize, f32)> = numbers("ids")?.into_iter().zip(weights).collect();
    for (leaf, weight) in numbers("treeids")?.into_iter().zip(numbers("nodeids")?).zip(&weights) {
        let Some(Node::Leaf(weights)) = positions.get(&leaf).map(|at| &mut nodes[*at]) else { return Err(MALFORMED) };
        weights.push(*weight);
    }
    Ok(weights)
}

/// The root of a tree has its lowest number.
fn roots(positions: &Positions) -> Vec<usize> {
    let mut by_tree = BTreeMap::new();
    for ((tree, _), position) in positions {
        by_tree.entry(tree).or_insert(*position);
    }
    by_tree.into_values().collect()
}

fn list<'a, T: AttrTVecType<'a>>(operator: &'a NodeProto, name: &str, count: usize) -> Result<Vec<T>, Error> {
    let values = operator.get_attr_vec(name)?;
    if values.len() == count { Ok(values) } else { Err(MALFORMED) }
}

fn list_or_default<'a, T>(operator: &'a NodeProto, name: &str, count: usize) -> Result<Vec<T>, Error>
where
    T: AttrTVecType<'a> + Clone + Default,
{
    let is_given = operator.attribute.iter().any(|attribute| attribute.name == name);
    if is_given { list(operator, name, count) } else { Ok(vec![T::default(); count]) }
}

fn logistic(sum: f32) -> f32 {
    1.0 / (1.0 + (-sum).exp())
}

fn softmax(scores: &mut [f32]) {
    let largest = scores.iter().copied().fold(f32::MIN, f32::max);
    scores.iter_mut().for_each(|score| *score = (*score - largest).exp());
    let total: f32 = scores.iter().sum();
    scores.iter_mut().for_each(|score| *score /= total);
}
