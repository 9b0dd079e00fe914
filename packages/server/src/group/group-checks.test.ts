import { expect, test } from 'vitest'
import { checkCluster, checkDefinitionsFit } from './group-checks.ts'

function check(nodesPerMachine: number, members: object[] = []): () => void {
  return () => checkCluster({ nodeName: 'a@h', nodesPerMachine }, { allMembers: () => members })
}

test('a group does not take the name of another member', () => {
  expect(check(3, [{ name: 'a-3@h', firstNode: 'a@h' }, { name: 'a-4@h' }])).not.toThrow()
  expect(check(3, [{ name: 'a-3@h' }])).toThrow('needs the node name a-3@h')
})

const MIB = 1024 ** 2

function grow({ nodesPerMachine = 2, definitionsMib, shareMib, members = [] }): () => void {
  const metadata = { definitionTotals: { bytes: definitionsMib * MIB }, allMembers: () => members }
  return () => checkDefinitionsFit({ nodeName: 'a@h', nodesPerMachine }, metadata, shareMib * MIB)
}

test.each([
  [0.5, 160],
  [64, 224],
  [630, 2000],
])(
  'NODE-GROUP-7: with %d MiB of definitions, each node of a growing group needs %i MiB',
  (definitionsMib, shareMib) => {
    expect(grow({ definitionsMib, shareMib })).not.toThrow()
    expect(grow({ definitionsMib, shareMib: shareMib - 1 })).toThrow(
      `raise vm_memory_high_watermark to ${2 * shareMib} MiB`,
    )
  },
)

test('NODE-GROUP-7: a group that does not grow starts with any definitions', () => {
  const full = { definitionsMib: 500, shareMib: 170, members: [{ firstNode: 'a@h' }, { firstNode: 'b@h' }] }
  expect(grow({ ...full, nodesPerMachine: 1 })).not.toThrow()
  expect(grow({ ...full, nodesPerMachine: 2 })).not.toThrow()
  expect(grow({ ...full, nodesPerMachine: 3 })).toThrow('nodes_per_machine = 3: each node would get 170 MiB')
})
