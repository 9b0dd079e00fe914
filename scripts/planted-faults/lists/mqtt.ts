/** Faults in MQTT sessions and retained messages. */
import type { PlantedFault } from '../planted-fault.ts'

const SIMULATION = 'test/sim/mqtt.test.ts'

export const MQTT_FAULTS: readonly PlantedFault[] = [
  {
    name: 'mqtt/routes-a-repeated-publish-under-a-new-id',
    file: 'packages/session/src/mqtt/inbound.ts',
    original: 'for (const [packetId, id] of incoming) this.#exchanges.set(packetId, { id, unanswered: 0 })',
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'mqtt/keeps-the-id-of-a-released-publish',
    file: 'packages/session/src/mqtt/inbound.ts',
    original: "isKnown ? [{ kind: 'incoming', packetId, text: '' }] : []",
    faulty: '[]',
    test: SIMULATION,
  },
  {
    name: 'mqtt/queues-do-not-deduplicate',
    file: 'packages/broker/src/queues/deduplication/deduplication.ts',
    original: 'if (!isExempt && this.#takers.some(',
    faulty: 'if (isExempt && this.#takers.some(',
    test: SIMULATION,
  },
  {
    name: 'mqtt/sends-pubrel-before-the-message-is-removed',
    file: 'packages/session/src/mqtt/delivery/flights.ts',
    original: "else if (flight.index === 0 || flight.state === 'awaitsPubcomp') release()",
    faulty: 'else if (flight.index >= 0) release()',
    test: SIMULATION,
  },
  {
    name: 'mqtt/delivers-qos-2-as-qos-1',
    file: 'packages/session/src/mqtt/delivery/outbound.ts',
    original: 'Math.min(content.qos, terms.qos)',
    faulty: 'Math.min(content.qos, terms.qos, 1)',
    test: SIMULATION,
  },
  {
    name: 'mqtt/forgets-outgoing-packet-ids',
    file: 'packages/broker/src/mqtt/session-notes.ts',
    original: 'else queue.note(OUTGOING + change.packetId, String(change.index))',
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'mqtt/answers-before-the-session-notes-are-safe',
    file: 'packages/broker/src/queues/queue-directory.ts',
    original: '    this.whenSafe(queue, done)',
    faulty: '    done(true)',
    test: SIMULATION,
  },
  {
    name: 'mqtt/looks-up-retained-messages-without-catching-up',
    file: 'packages/broker/src/mqtt/retained-leader.ts',
    original: 'else index.catchUp((isCurrent) => done(isCurrent ? index : undefined))',
    faulty: 'else done(index)',
    test: SIMULATION,
  },
  {
    name: 'mqtt/mirror-acknowledges-a-session-note-before-the-sync',
    file: 'packages/broker/src/queues/mirror/replica.ts',
    original: 'if (index > 0 && isSyncedNote(note)) this.#syncAll()',
    faulty: '',
    test: 'packages/broker/src/queues/mirror/replica.test.ts',
  },
  {
    name: 'mqtt/accepts-writes-of-an-earlier-owner',
    file: 'packages/broker/src/mqtt/session-notes.ts',
    original: "question.kind === 'write' || question.generation !== generation",
    faulty: "question.kind === 'claim' && question.generation !== generation",
    test: 'packages/mqtt/src/cluster.test.ts',
  },
]
