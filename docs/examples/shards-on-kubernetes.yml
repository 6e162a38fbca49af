# A Kubernetes job that searches `swarm` in 64 shards: see docs/guides/many-computers.md. Merge the files in /results afterwards.
# There is no official image, so put the static binary in your own: see docs/start/install.md#hosts-without-rust.
# Indexed jobs count from 0, but shards from 1.
# A shard that finds a violation exits 1, but the verdict belongs to `merge`. So a shard fails only on a usage error (2).
apiVersion: batch/v1
kind: Job
metadata: { name: campaign }
spec:
  completions: 64
  parallelism: 16
  completionMode: Indexed
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: part
          image: registry.example.org/leaselab
          command: ["sh", "-c", "leaselab simulate swarm --seeds 0..100000 --shard $((JOB_COMPLETION_INDEX + 1))/64 --json /results/$JOB_COMPLETION_INDEX.json || [ $? -ne 2 ]"]
          volumeMounts: [{ name: results, mountPath: /results }]
      volumes: [{ name: results, persistentVolumeClaim: { claimName: results } }]
