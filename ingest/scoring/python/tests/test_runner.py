"""The runner alone, through the plugin protocol, with scikit-learn as the oracle."""

import base64
import json
import subprocess
from pathlib import Path
from typing import Any

import numpy as np
import onnx
import pytest
from skl2onnx import to_onnx
from sklearn import decomposition, ensemble, linear_model, naive_bayes, neural_network, preprocessing, svm, tree
from sklearn.pipeline import make_pipeline

from harness import FEATURES, RUNNER, Event, as_lines, traffic

pytestmark = pytest.mark.filterwarnings("ignore::sklearn.exceptions.ConvergenceWarning")

EVENTS = traffic(400, "runner")
ROWS = np.array([[event[name] for name in FEATURES] for event in EVENTS], dtype=np.float32)
IS_BOT = np.array([int(event["bot"]) for event in EVENTS])
KINDS = np.array(["bot" if event["bot"] else "slow" if event["seconds"] > 60 else "quick" for event in EVENTS])
TRAINING = slice(300)

CLASSIFIERS = {
    "logistic": make_pipeline(preprocessing.StandardScaler(), linear_model.LogisticRegression()),
    "normalised": make_pipeline(preprocessing.Normalizer(), decomposition.PCA(2), linear_model.LogisticRegression()),
    "bayes": naive_bayes.GaussianNB(),
    "tree": tree.DecisionTreeClassifier(),
    "forest": ensemble.RandomForestClassifier(5),
    "extra trees": ensemble.ExtraTreesClassifier(5),
    "boosting": ensemble.GradientBoostingClassifier(n_estimators=5),
    "histogram boosting": ensemble.HistGradientBoostingClassifier(max_iter=3),
    "perceptron": make_pipeline(preprocessing.MinMaxScaler(), neural_network.MLPClassifier((8,), max_iter=20)),
}
REGRESSORS = {
    "linear": make_pipeline(preprocessing.RobustScaler(), linear_model.LinearRegression()),
    "tree": tree.DecisionTreeRegressor(),
    "forest": ensemble.RandomForestRegressor(5),
    "boosting": ensemble.GradientBoostingRegressor(n_estimators=5),
    "perceptron": make_pipeline(preprocessing.StandardScaler(), neural_network.MLPRegressor(max_iter=20)),
}


def trained(model: Any, targets: Any = IS_BOT, rows: Any = ROWS) -> Any:
    np.random.seed(0)
    model.fit(rows[TRAINING], targets[TRAINING])
    return to_onnx(model, rows[:1], target_opset={"": 18, "ai.onnx.ml": 3})


def graph_of(text: str) -> Any:
    header = '<ir_version: 8, opset_import: ["": 18]> m (float[N, 3] x) => (float[N, M] y)'
    return onnx.parser.parse_model(header + text)


def last_answer(provided: Event, *requests: Event) -> Any:
    greeting = {"protocol": 1, "kind": "transform", "name": "models", "provided": provided}
    answers = subprocess.check_output([RUNNER], input=as_lines([greeting, *requests]), text=True, timeout=120)
    return json.loads(answers.splitlines()[-1])


def encoded(file: Any) -> str:
    return base64.b64encode(file if isinstance(file, bytes) else file.SerializeToString()).decode()


def recipe(options: Event) -> Event:
    return {"sha256": "", "features": FEATURES, **options}


def scored(file: Any, events: list[Event], **options: Any) -> list[Event]:
    job = {"model": "m", "role": "active", "version": 7, "recipe": recipe(options), "content": {"onnx": encoded(file)}}
    return list(last_answer({"score": {"serial": 1, "jobs": [job]}}, {"id": 1, "events": events})["events"])


def refusal(file: Any, **options: Any) -> str:
    return str(last_answer({"try": {"recipe": recipe(options), "onnx": encoded(file)}})["error"])


def assert_scores(file: Any, expected: Any, **options: Any) -> None:
    events = scored(file, EVENTS, **options)
    assert {event.get("model.m.error") for event in events} == {None}
    assert [event["model.m.score"] for event in events] == pytest.approx(list(expected), abs=1e-5)


@pytest.mark.parametrize("name", CLASSIFIERS)
def test_classifiers_score_as_in_scikit_learn(name: str) -> None:
    model = CLASSIFIERS[name]
    assert_scores(trained(model), model.predict_proba(ROWS)[:, 1])
    assert_scores(trained(model), model.predict_proba(ROWS)[:, 0], column=0)
    assert_scores(trained(model, KINDS), model.predict_proba(ROWS)[:, 2], column=2)


@pytest.mark.parametrize("name", REGRESSORS)
def test_regressors_score_as_in_scikit_learn(name: str) -> None:
    model = REGRESSORS[name]
    assert_scores(trained(model, IS_BOT * 3.0 - 1), model.predict(ROWS))


def test_an_isolation_forest_scores_as_in_scikit_learn() -> None:
    model = ensemble.IsolationForest(n_estimators=3)
    assert_scores(trained(model), model.decision_function(ROWS))


def test_an_odd_feature_gives_an_error_and_never_a_score() -> None:
    outcomes: list[tuple[object, float | str]] = [
        (4, 2),
        (None, "the feature `errors` is missing"),
        ("9", 3),
        ("", "the feature `errors` is not a number"),
        ("12ms", "the feature `errors` is not a number"),
        ([1], "the feature `errors` is not a number"),
        ("NaN", "the feature `errors` is not a finite 32-bit number"),
        (1e300, "the feature `errors` is not a finite 32-bit number"),
        (-1, "the score is not a finite number"),
        (True, 1),
    ]
    for_all = {"requests": 1, "seconds": 1, "id": 2**63 - 1}
    events: list[Event] = [{**for_all, "errors": value} for value, _ in outcomes]
    forged = [{**event, "model.m.score": 0} for event in [*events, for_all, {"message": "other"}]]
    *results, partial, other = scored(graph_of("{ y = Sqrt(x) }"), forged, column=1)
    for event, (_, outcome), result in zip(events, outcomes, results, strict=True):
        field = "model.m.error" if isinstance(outcome, str) else "model.m.score"
        assert result == {**event, "model.m.version": 7, field: outcome}
    assert partial == {**for_all, "model.m.version": 7, "model.m.error": "the feature `errors` is missing"}
    assert other == {"message": "other"}


def test_an_event_that_breaks_the_model_does_not_affect_its_batch() -> None:
    lookup = graph_of("<float[3] table = {10, 11, 12}> { i = Cast<to = 7>(x) y = Gather(table, i) }")
    results = scored(lookup, [dict.fromkeys(FEATURES, value) for value in [0, 1, 99, 2]], column=0)
    assert [event.get("model.m.score") for event in results] == [10, 11, None, 12]
    assert "cannot be run" in results[2]["model.m.error"]


def test_unusable_models_are_refused_with_the_reason() -> None:
    three_classes = trained(CLASSIFIERS["tree"], KINDS)
    assert refusal(b"a pickle") == "the file is not an ONNX model"
    assert refusal(trained(svm.SVR())) == "the model uses operators that are not supported: SVMRegressor"
    assert refusal(three_classes, features=["a"]) == "the model takes 3 features, not 1"
    assert refusal(three_classes) == "choose the `column` that has the score, from 0 to 2"
    assert refusal(three_classes, column=3) == refusal(three_classes)
    assert refusal(three_classes, output="output_label") == "choose the `output` that has the score: output_probability"
    assert "`float32`" in refusal(trained(CLASSIFIERS["logistic"], rows=ROWS.astype(np.float64)))
    assert "other events of a batch" in refusal(graph_of("{ y = Softmax<axis = 0>(x) }"), column=0)


@pytest.mark.parametrize(("name", "value"), [("nodes_truenodeids", 0), ("nodes_falsenodeids", 9999), ("class_ids", 9)])
def test_a_tree_with_a_cycle_or_a_stray_index_is_refused(name: str, value: int) -> None:
    file = trained(CLASSIFIERS["tree"])
    next(attribute for attribute in file.graph.node[0].attribute if attribute.name == name).ints[0] = value
    assert refusal(file) == "the model has a malformed decision tree"


def test_a_model_cannot_read_another_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("weights").write_bytes(bytes(12))
    in_weight = graph_of("<float[3] w = {1, 2, 3}> { y = Add(x, w) }")
    in_constant = graph_of("{ w = Constant<value = float[3] {1, 2, 3}>() y = Add(x, w) }")
    for tensor in [in_weight.graph.initializer[0], in_constant.graph.node[0].attribute[0].t]:
        tensor.ClearField("float_data")
        tensor.data_location = onnx.TensorProto.EXTERNAL
        tensor.external_data.add(key="location", value="weights")
    assert "in other files" in refusal(in_weight, column=0)
    assert "external data" in refusal(in_constant, column=0)
