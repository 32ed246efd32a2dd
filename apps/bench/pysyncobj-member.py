"""The counterpart of src/replica/member.ts. PySyncObj journals without fsync, and runs without encryption."""
import logging
import sys
import threading
import time

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated

PAYLOAD = "x" * 256
# With the defaults, a call waits up to 100 ms for the next batch.
TUNINGS = {
    "unbatched": dict(appendEntriesUseBatch=False),
    "batched": dict(autoTickPeriod=0.001, appendEntriesPeriod=0.002),
}
tuning, location, address, *others = sys.argv[1:]
# Suppress verbose logging, which would slow PySyncObj down under load.
logging.disable()


class Counter(SyncObj):
    def __init__(self):
        files = dict(journalFile=location + ".journal", fullDumpFile=location + ".dump")
        super().__init__(address, others, SyncObjConf(connectionRetryTime=0.1, **files, **TUNINGS[tuning]))
        self.bytes = 0

    @replicated
    def add(self, payload):
        self.bytes += len(payload)
        return self.bytes


def rate(in_flight, seconds):
    start = time.monotonic()
    finished = threading.Semaphore(0)
    answered = 0

    def on_answer(_, error):
        nonlocal answered
        answered += error == FAIL_REASON.SUCCESS
        if time.monotonic() - start < seconds:
            counter.add(PAYLOAD, callback=on_answer)
        else:
            finished.release()

    for _ in range(in_flight):
        counter.add(PAYLOAD, callback=on_answer)
    for _ in range(in_flight):
        finished.acquire()
    return answered / (time.monotonic() - start)


counter = Counter()
while not counter.isReady():
    time.sleep(0.05)
print("ready", flush=True)
for line in sys.stdin:
    in_flight, seconds, *_ = line.split()
    print(rate(int(in_flight), float(seconds)) if counter._isLeader() else 0, flush=True)
