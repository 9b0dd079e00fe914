/** Faults in the consumer groups of streams. */
import type { PlantedFault } from '../planted-fault.ts'

const STREAMS = 'packages/streams/src'
const COORDINATOR = `${STREAMS}/groups/group-coordinator.ts`
const FEED = `${STREAMS}/consuming/group-feed.ts`
const test = 'packages/amqp/src/channel/delivering/stream-groups.test.ts'

export const STREAM_GROUP_FAULTS: readonly PlantedFault[] = [
  {
    name: 'groups/member-with-other-filters-is-accepted',
    rules: ['GROUP-8'],
    file: COORDINATOR,
    original: "return { refusal: 'otherFilter' }",
    faulty: 'return {}',
    test,
  },
  {
    name: 'groups/member-with-other-filters-gets-a-share',
    rules: ['GROUP-8'],
    file: COORDINATOR,
    original: 'this.#assign(admitted)',
    faulty: 'this.#assign(members)',
    test: `${STREAMS}/groups/group-coordinator.test.ts`,
  },
  {
    name: 'groups/grant-is-sent-before-it-is-committed',
    rules: ['GROUP-1'],
    file: COORDINATOR,
    original: 'this.#store.afterCommit(sendGrant)',
    faulty: 'sendGrant()',
    test,
  },
  {
    name: 'groups/broken-connection-frees-the-partition',
    rules: ['GROUP-2'],
    file: COORDINATOR,
    original: 'this.#nodes.get(holder.node) === holder.incarnation && ',
    faulty: '',
    test,
  },
  {
    name: 'groups/member-delivers-without-a-lease',
    rules: ['GROUP-3'],
    file: `${STREAMS}/groups/group-claim.ts`,
    original: ' && this.#host.hasLease(this.#resume)',
    faulty: '',
    test,
  },
  {
    name: 'groups/acknowledgement-undoes-a-rewind',
    rules: ['GROUP-4'],
    file: COORDINATOR,
    original: ' && state.isRewound !== true',
    faulty: '',
    test,
  },
  {
    name: 'groups/commit-passes-an-unacknowledged-message',
    rules: ['GROUPFEED-1'],
    file: FEED,
    original: 'const [position = this.cursor.position] = this.#unfinished',
    faulty: 'const { position } = this.cursor',
    test,
  },
  {
    name: 'groups/partition-moves-with-unsettled-messages',
    rules: ['GROUPFEED-3'],
    file: FEED,
    original: ' || this.#unsettled > 0',
    faulty: '',
    test,
  },
  {
    name: 'groups/refused-dead-letter-is-committed',
    file: `${STREAMS}/consuming/rejected-messages.ts`,
    original: 'if (isSafe) this.#end(',
    faulty: 'if (isSafe || rejection) this.#end(',
    test,
  },
  {
    name: 'groups/requeued-message-is-taken-for-removed',
    rules: ['GROUPFEED-4'],
    file: `${STREAMS}/consuming/message-cursor.ts`,
    original: 'if (offset < this.position) {',
    faulty: 'if (offset < 0) {',
    test: 'packages/stream-protocol/src/streams/stream-memory.test.ts',
  },
  {
    name: 'groups/coordinator-misses-its-own-writes',
    file: `${STREAMS}/leader/chunk-intake.ts`,
    original: "else if (entry.kind === 'state') this.#states.set(entry.name, entry.value)",
    faulty: '',
    test,
  },
  {
    name: 'groups/super-stream-adopts-a-concurrent-stream',
    rules: ['SUPER-1'],
    file: `${STREAMS}/super-stream-creation.ts`,
    original: ' || !value.changed) return fail',
    faulty: ') return fail',
    test: 'packages/stream-protocol/src/streams/super-streams.test.ts',
  },
  {
    name: 'groups/start-of-a-new-group-is-not-stored',
    file: `${STREAMS}/consuming/stream-consumers.ts`,
    original: 'group, start: start.value, user }',
    faulty: 'group }',
    test,
  },
  {
    name: 'groups/added-partition-overtakes-its-parent',
    file: `${STREAMS}/consuming/parent-gate.ts`,
    original: 'next >= end',
    faulty: 'end >= 0',
    test,
  },
]
