/** Faults that each let a budget on the path of a publish drop a message, close a client, or fail to bound memory. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const AREA = 'backpressure'
const QUEUES = 'packages/broker/src/queues'
const TEST = 'packages/amqp/src/channel/publishing/backpressure.test.ts'
const NODE = 'packages/session/src/node'
const TRANSPORT = 'packages/session/src/transport'
const LISTENERS = 'packages/server/src/listeners'
const REPLIES_TEST = `${NODE}/replies/large-replies.test.ts`

export const BACKPRESSURE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn(AREA, `${QUEUES}/directory/message-dispatcher.ts`, TEST, {
    'passed-gate-is-free': [
      'if (hasOneGate) this.transit.charge(gate, vhost, bytes)',
      'if (hasOneGate) void 0',
      'TRANSIT-1',
    ],
    'copies-for-each-queue': ['isShared ? { slab: undefined } : undefined', 'undefined', 'RESEND-9'],
  }),
  ...faultsIn(AREA, `${QUEUES}/remote/resend/resend-buffer.ts`, TEST, {
    'full-buffers-drop': [
      '    // The queue of the clean sessions is never dormant.\n',
      '    if (this.#resendBuffers.isFullFor(this.#vhostPart)) return this.#refuse(tracker, seqNo)\n',
      'RESEND-9',
    ],
    'fan-out-ignores-the-leader': ['client.bytesSinceStop += found.recordBytes', 'void 0', 'RESEND-10'],
  }),
  ...faultsIn(AREA, `${QUEUES}/remote/peers/peer-connection.ts`, TEST, {
    'fan-out-never-resumes': ['kind === KIND_FLOW && !this.client.isStoppedByPeer', 'false', 'RESEND-10'],
  }),
  ...faultsIn(AREA, 'packages/broker/src/publishing/unsent-parts.ts', TEST, {
    'dead-letters-ignore-the-gate': ['gate?.isShut === true && isTransitFull(account)', 'gate === null', 'TRANSIT-2'],
  }),
  ...faultsIn(AREA, 'packages/session/src/publishing/publisher.ts', TEST, {
    'every-publisher-passes': ['if (gate === undefined) return false', 'if (gate !== null) return false', 'TRANSIT-2'],
  }),
  ...faultsIn(AREA, 'packages/session/src/publishing/fan-out/wide-publish.ts', TEST, {
    'mirrors-get-all-copies-at-once': ['mirroredBytes += message.bodyBytes', 'mirroredBytes += 0'],
  }),
  ...faultsIn(AREA, 'packages/session/src/transport/memory-guard.ts', TEST, {
    'reads-beyond-the-share': [
      'const lacksTransit = isTransitFull(connection.account)',
      'const lacksTransit = false',
      'GUARD-8',
    ],
    'small-messages-starve-large-ones': ['    this.#measureSmallTransit()\n', '', 'GUARD-11'],
    'stalled-sender-keeps-its-turn': ['(waitsForNode || isSilentInFreeShare)', 'waitsForNode', 'GUARD-11'],
    'paused-sender-counts-as-stalled': ['Math.min(graceMs + CHECK_MS, RETRANSMISSION_MS_MAX)', '0', 'GUARD-9'],
  }),
  ...faultsIn(AREA, 'packages/session/src/client-connection.ts', 'packages/amqp/src/connection/memory.test.ts', {
    'waiting-input-prolongs-an-alarm': ['this.#setDraining(true)', 'this.#setDraining(false)', 'GUARD-12'],
    'drained-connection-ignores-alarms': ['if (!this.#mayDrain)', 'if (false)', 'GUARD-12'],
    'passed-connection-ignores-alarms': [
      'if (!this.#isInReadPass) return',
      'if (this.#isInReadPass) return',
      'GUARD-13',
    ],
  }),
  ...faultsIn(AREA, `${TRANSPORT}/reading.ts`, `${TRANSPORT}/reading.test.ts`, {
    'slow-reading-has-no-limit': ['this.slowBytes < WAITING_BYTES_MAX && ', '', 'READ-3'],
    'each-socket-reads-past-the-share': ['step.shareFilled()', 'this.#endStep()', 'READ-3'],
  }),
  ...faultsIn(AREA, `${TRANSPORT}/outbox.ts`, 'packages/amqp/src/channel/channel.test.ts', {
    'deliveries-block-publishes': ['bytes <= this.#fullAtBytes + RESPONSE_BYTES_MAX', 'false', 'OUTBOX-4'],
    'responses-have-no-limit': ['this.#fullAtBytes ||= bytes', 'this.#fullAtBytes = bytes', 'READ-4'],
  }),
  ...faultsIn(AREA, `${LISTENERS}/socket-transport.ts`, `${LISTENERS}/held-input.test.ts`, {
    'failure-drops-slow-input': ['!this.hasKeptInput || this.#isClosedByNode', 'true', 'READ-3'],
  }),
  ...faultsIn(AREA, `${NODE}/direct-replies.ts`, REPLIES_TEST, {
    'small-reply-overtakes': ['isLarge || this.#large.hasWaiting(node, name)', 'isLarge', 'REPLY-1'],
    'reply-is-copied-for-each-address': ['copy ??= copyContent', 'copy = copyContent', 'REPLY-4'],
  }),
  ...faultsIn(AREA, `${NODE}/replies/large-replies.ts`, REPLIES_TEST, {
    'gone-requester-drops-all-replies': [
      "!response.ok && response.error.kind !== 'refused'",
      '!response.ok',
      'REPLY-2',
    ],
    'reply-gate-stays-open': ['    backlog.gate.shut()\n', '', 'REPLY-3'],
  }),
]
