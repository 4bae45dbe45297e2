"""Trains two models on sessions.ndjson that tell bots from people, and saves them as linear.onnx and forest.onnx."""

import json
from pathlib import Path

import numpy as np
from skl2onnx import to_onnx
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

FEATURES = ["requests", "errors", "seconds"]

events = [json.loads(line) for line in Path("sessions.ndjson").read_text().splitlines()]
rows = np.array([[event[name] for name in FEATURES] for event in events], dtype=np.float32)
labels = [int(event["bot"]) for event in events]

models = {
    "linear": make_pipeline(StandardScaler(), LogisticRegression()),
    "forest": RandomForestClassifier(n_estimators=10, max_depth=5, random_state=0),
}
for name, model in models.items():
    model.fit(rows, labels)
    Path(f"{name}.onnx").write_bytes(to_onnx(model, rows[:1]).SerializeToString())
