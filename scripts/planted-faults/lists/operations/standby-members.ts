/** Faults in the standby members of a cluster, and in the move of the votes after a switchover. */
import type { PlantedFault } from '../../planted-fault.ts'

const NODES = 'packages/sim/src/sites/standby-member.test.ts'

export const STANDBY_MEMBER_FAULTS: readonly PlantedFault[] = [
  {
    name: 'standby-member/starts-only-with-a-leader',
    rules: ['LEARNER-2'],
    file: 'packages/cluster/src/membership/start-up.ts',
    original: '(this.#isCaughtUp || startsAlone)',
    faulty: 'this.#isCaughtUp',
    test: NODES,
  },
  {
    name: 'standby-member/applies-before-the-commit-is-stored',
    rules: ['LEARNER-3'],
    file: 'packages/cluster/src/consensus/raft-driver.ts',
    original: 'hasNewCommit && this.#host.storesCommitFirst()',
    faulty: 'false',
    test: NODES,
  },
  {
    name: 'standby-member/lagging-standby-counts-as-a-partition',
    rules: ['LEARNER-4'],
    file: 'packages/cluster/src/partition/side-rules.ts',
    original: 'vitals.isRunning || !host.isStandby(id)',
    faulty: 'true',
    test: NODES,
  },
  {
    name: 'standby-member/keeps-its-role',
    rules: ['LEARNER-5'],
    file: 'packages/cluster/src/membership/own-standing.ts',
    original: "else if (hasSiteChanged) this.declareDown('siteChanged')",
    faulty: 'else if (hasSiteChanged) return',
    test: NODES,
  },
  {
    name: 'standby-member/drops-a-voter-without-a-majority',
    rules: ['VOTES-1'],
    file: 'packages/cluster/src/sites/vote-handover.ts',
    original: 'remaining.filter(isUsable).length * 2 > remaining.length',
    faulty: 'true',
    test: 'packages/cluster/src/sites/vote-handover.test.ts',
  },
  {
    name: 'standby-member/forks-before-the-votes-have-moved',
    rules: ['VOTES-2'],
    file: 'packages/cluster/src/partition/partition-monitor.ts',
    original: 'host.standbyVoters().length > 0',
    faulty: 'false',
    test: NODES,
  },
  {
    name: 'standby-member/declares-a-mirror-on-a-standby',
    rules: ['SITE-1'],
    file: 'packages/model/src/apply/queue.ts',
    original: 'owner === undefined ? chosen : []',
    faulty: 'owner === undefined ? command.mirrors : []',
    test: 'packages/model/src/state/sites/standby-placement.test.ts',
  },
]
