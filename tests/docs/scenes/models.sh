# The runner and scikit-learn are too heavy for this suite, and `scripts/test-models` tests them. This stand-in accepts
# every model, and returns each batch unchanged.
cat > runner.sh <<'END'
read -r greeting
echo '{"protocol":1}'
exec cat
END
block_with 'command: [vigil-model-runner]' | sed 's/vigil-model-runner/sh, runner.sh/' > vigil.yaml
block_with 'title: Many bots' > bots.yml
cp "$tests/../../ingest/scoring/python/example/traffic.py" .
edit 'python3 -m venv venv && venv/bin/pip' ':'
edit 'venv/bin/python train.py' 'echo 1 > linear.onnx; echo 2 > forest.onnx'
vigil up --name shop
