/** Faults in membership, failure detection and the recovery from a partition. */
import type { PlantedFault } from '../planted-fault.ts'

export const CLUSTER_FAULTS: readonly PlantedFault[] = [
  {
    name: 'cluster/voter-leaves-without-a-remaining-majority',
    file: 'packages/cluster/src/membership/membership-rules.ts',
    original: 'running.length > left.length / 2',
    faulty: 'true',
    test: 'packages/cluster/src/membership/membership-rules.test.ts',
  },
  {
    name: 'cluster/closed-port-counts-for-a-later-incarnation',
    file: 'packages/cluster/src/peers/failure-detector.ts',
    original: ' && peer.incarnation >= as',
    faulty: '',
    test: 'packages/cluster/src/peers/failure-detector.test.ts',
  },
  {
    name: 'cluster/one-witness-declares-an-exit',
    file: 'packages/cluster/src/membership/leader-duties.ts',
    original: 'witnesses.length * 2 > voters.length',
    faulty: 'true',
    test: 'packages/cluster/src/peers/process-exit.test.ts',
  },
  {
    name: 'cluster/one-way-refusal-counts-as-an-exit',
    file: 'packages/rpc/src/lanes/grpc-control-lanes.ts',
    original: "isOneWay ? 'unreachable' : reason",
    faulty: 'reason',
    test: 'packages/rpc/src/peer-endpoint.test.ts',
  },
  {
    name: 'cluster/pauses-for-a-listed-node-that-was-removed',
    file: 'packages/cluster/src/partition/partition-policy.ts',
    original: ' || !handling.nodes.some((name) => members.has(name))',
    faulty: '',
    test: 'packages/cluster/src/partition/partition.test.ts',
  },
  {
    name: 'cluster/queue-change-is-not-merged',
    file: 'packages/model/src/merge-definition.ts',
    original: 'return currentChange(state, command)',
    faulty: 'return undefined',
    test: 'packages/cluster/src/partition/queue-changes.test.ts',
  },
  {
    name: 'cluster/salvage-considers-only-the-first-successor',
    file: 'packages/broker/src/salvage/salvage-plan.ts',
    original: '...later.map((node) => firstLackedBy(node, lost))',
    faulty: '...later.slice(0, 1).map((node) => firstLackedBy(node, lost))',
    test: 'packages/broker/src/salvage/salvage-plan.test.ts',
  },
  {
    name: 'cluster/salvage-trusts-a-leader-that-may-be-replaced',
    file: 'packages/broker/src/salvage/salvage-plan.ts',
    original: 'later.push(leader, ...syncSet)',
    faulty: 'later.push(leader)',
    test: 'packages/broker/src/salvage/salvage-plan.test.ts',
  },
  {
    name: 'cluster/drops-recovered-messages-before-the-leader-connects',
    file: 'packages/broker/src/queues/unclaimed-messages.ts',
    original: '!this.#isConnected(leader)',
    faulty: 'false',
    test: 'packages/broker/src/queues/stray-messages.test.ts',
  },
]
