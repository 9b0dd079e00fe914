export { assert, assertNever, InvariantError, present } from './assert.ts'
export { afterOnSharedTick, type Clock, SHARED_TICK_MS, type Timer, type Timers } from './clock.ts'
export { ClockOffset } from './clock-offset.ts'
export { Fifo } from './collections/fifo.ts'
export { MinHeap } from './collections/min-heap.ts'
export { nextFreeId } from './collections/next-free-id.ts'
export { NumberMap } from './collections/number-map.ts'
export { NumberRing } from './collections/number-ring.ts'
export { type PositionBatch, PositionTable } from './collections/position-table.ts'
export { type Disk, type DiskDone, type DiskFile, DiskFullError, retryWhileFull, UnreadableError } from './disk.ts'
export { FREED_BYTES_MIN, freeBuffer } from './free-buffer.ts'
export * from './ids.ts'
export { type Log, type LogFields, SILENT_LOG } from './log.ts'
export { afterLongDelay, TIMER_MS_MAX } from './long-delay.ts'
export {
  contentStartOf,
  HEAD_ARRIVED,
  HEAD_DEAD_LETTER,
  HEAD_HAS_TTL,
  HEAD_HIDDEN_KEYS,
  HEAD_PERSISTENT,
  HEAD_REPLACES,
  headArrival,
  headBodyBytes,
  headFlags,
  headHiddenKeys,
  headPriority,
  headRecentDeaths,
  headTtlMs,
  isRecord,
  MESSAGE_HEAD_BYTES_MIN,
  NO_TTL,
  RECENT_DEATHS_MAX,
  writeArrival,
  writeHead,
  ZERO_PRIORITY,
} from './message/message-head.ts'
export { MessageRef } from './message/message-ref.ts'
export { type Random, type Secrets, SeededRandom } from './random.ts'
export { CAUSES, type Cause, type CauseGroup, isCause } from './refusals/causes.ts'
export { type RefusalCount, type RefusalEntry, RefusalHistory } from './refusals/refusal-history.ts'
export { RefusalLog } from './refusals/refusal-log.ts'
export {
  type RefusalEvent,
  type RefusalOutcome,
  RefusalRecorder,
  type Refusals,
  type RefusedClient,
  type RefusedMessage,
  type RefusedQueue,
} from './refusals/refusal-recorder.ts'
export { type KeptMessage, REFUSED_ID_BYTES_MAX, type RefusedMessages } from './refusals/refused-messages.ts'
export { errorCode, errorMessage, type Failure, fail, ok, type Result } from './result.ts'
export { ASYNC_SLICE_US, AsyncSlices, ITEM_US, itemsPerSlice } from './scheduling/async-slices.ts'
export { FairQueue } from './scheduling/fair-queue.ts'
export { Scheduler } from './scheduling/scheduler.ts'
export { type DeliveryBacklog, WorkSource } from './scheduling/work-source.ts'
export { copyUnits, inputUnits, SLICE_UNITS, scanUnits, UNITS_PER_MS, WORK } from './scheduling/work-units.ts'
export { WorkUsage } from './scheduling/work-usage.ts'
export { asSmallInteger } from './small-integer.ts'
export { decodeText } from './text/decode-text.ts'
export { escapeControls } from './text/escape-controls.ts'
export { type ExactJson, exactJsonInteger, parseJson, parseTrustedJson, stringifyJson } from './text/exact-json.ts'
export type { JsonProblem } from './text/json-scan.ts'
export { nearestWord } from './text/nearest-word.ts'
export { additionalNodeName, additionalNodeNumber, GROUP_FOLDER } from './text/node-group-names.ts'
export { REDACTED, redact } from './text/redact.ts'
