/** The services of a node for tests of one `DormantQueue`, without a cluster. */

import type { Fake } from '@warren/fakes'
import { RefusalRecorder } from '@warren/kernel'
import type { DormantDependencies } from '../src/queues/leader/dormant-queue.ts'
import type { Note } from '../src/queues/records/notes/note-kinds.ts'
import { NodeCounts } from '../src/statistics/node-counts.ts'
import { NotedQueue } from './queue-fakes.ts'

/** `logged` has the notes in the message log, and `deadlines` the times at which the queues will wake. */
export function dormantServices() {
  const logged = new NotedQueue()
  const deadlines = new Map<number, number>()
  const standbyNotes: Note[] = []
  const services = {
    messageLog: {
      notesOf: () => logged.notes,
      appendNote: (_uid: number, _epoch: number, _index: number, key: string, text: string) => {
        logged.note(key, text)
        return 0
      },
      countFor() {},
    },
    turn: { logLater() {} },
    time: { nowMs: 1_000, wallMs: 50_000 },
    times: { setDeadline: (uid: number, timeMs: number) => deadlines.set(uid, timeMs) },
    counts: new NodeCounts(),
    dormantTotals: { messages: 0, bytes: 0, idBytes: 0 },
    standby: { copiesAll: false, note: (_record: unknown, note: Note) => standbyNotes.push(note) },
    refusals: new RefusalRecorder(),
    lengthLimits: { isOn: false, takes: () => false },
    extensionHook: { discards: () => false },
    deduplicating: { isOn: false },
    isStored: () => true,
  } satisfies Fake<DormantDependencies>
  return { logged, deadlines, standbyNotes, ...services }
}
