/** Faults in the Raft core. */
import type { PlantedFault } from '../planted-fault.ts'

export const RAFT_FAULTS: readonly PlantedFault[] = [
  {
    name: 'raft/votes-for-an-outdated-log',
    file: 'packages/raft/src/member.ts',
    original: ' && log.isUpToDate(request.lastIndex, request.lastTerm)',
    faulty: '',
    test: 'packages/raft/src/transcript.test.ts',
  },
  {
    name: 'raft/forgets-its-vote-on-restart',
    file: 'packages/raft/src/state/raft-state.ts',
    original: 'this.#votedFor = this.#saved.term === term ? votedFor : undefined',
    faulty: 'this.#votedFor = undefined',
    test: 'packages/raft/src/raft-node.test.ts',
  },
  {
    name: 'raft/leads-before-its-vote-is-on-disk',
    file: 'packages/raft/src/member.ts',
    original: '!this.#state.isTermSaved || granted.size',
    faulty: 'granted.size',
    test: 'packages/raft/src/raft-node.test.ts',
  },
  {
    name: 'raft/commits-an-old-term-by-counting',
    file: 'packages/raft/src/leader/leadership.ts',
    original: ' || log.termAt(index) !== term) return',
    faulty: ') return',
    test: 'packages/raft/src/transcript.test.ts',
  },
  {
    name: 'raft/counts-its-own-unsynced-entries',
    file: 'packages/raft/src/leader/leadership.ts',
    original: 'quorumIndex(log.configuration, log.stableIndex)',
    faulty: 'quorumIndex(log.configuration, log.lastIndex)',
    test: 'packages/raft/src/raft-node.test.ts',
  },
  {
    name: 'raft/acknowledges-entries-before-the-sync',
    file: 'packages/raft/src/state/raft-state.ts',
    original: 'return message.accepted',
    faulty: 'return false',
    test: 'packages/raft/src/transcript.test.ts',
  },
  {
    name: 'raft/changes-members-before-the-first-commit',
    file: 'packages/raft/src/leader/leadership.ts',
    original: "if (log.commitIndex < this.#firstOfTerm) return fail({ kind: 'termNotCommitted' })",
    faulty: '',
    test: 'packages/raft/src/membership.test.ts',
  },
  {
    name: 'raft/allows-two-member-changes-at-once',
    file: 'packages/raft/src/leader/leadership.ts',
    original: "if (log.configurationIndex > log.commitIndex) return fail({ kind: 'changeInProgress' })",
    faulty: '',
    test: 'packages/raft/src/membership.test.ts',
  },
  {
    name: 'raft/reads-before-the-first-commit',
    file: 'packages/raft/src/leader/leadership.ts',
    original: ' && this.#state.log.commitIndex >= this.#firstOfTerm',
    faulty: '',
    test: 'packages/raft/src/raft-node.test.ts',
  },
  {
    name: 'raft/write-in-flight-hides-a-truncation',
    file: 'packages/raft/src/state/entry-log.ts',
    original: 'this.#persistingTo = Math.min(this.#persistingTo, index - 1)',
    faulty: '',
    test: 'packages/raft/src/raft-node.test.ts',
  },
  {
    name: 'raft/stores-a-commit-index-ahead-of-the-log',
    file: 'packages/raft/src/state/raft-state.ts',
    original: 'Math.min(this.log.commitIndex, durableIndex)',
    faulty: 'this.log.commitIndex',
    test: 'packages/raft/src/raft-node.test.ts',
  },
  {
    name: 'raft/demoted-leader-never-campaigns-again',
    file: 'packages/raft/src/state/entry-log.ts',
    original: 'if (placed.index <= this.#commitIndex) return false',
    faulty: 'return false',
    test: 'packages/raft/src/membership.test.ts',
  },
]
