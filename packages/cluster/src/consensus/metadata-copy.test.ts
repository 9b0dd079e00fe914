import { SeededRandom } from '@warren/kernel'
import { expect, test } from 'vitest'
import { recordedLog } from '../../test-support/scripted-node.ts'
import { entryOf, foundedLog, snapshotOf } from '../../test-support/stored-log.ts'
import { addVhost } from '../../test-support/test-cluster.ts'
import { MetadataCopy } from './metadata-copy.ts'
import { raftNodeOf } from './recovered-node.ts'

/** The third entry starts the lineage 5. */
function forkedLog() {
  const log = foundedLog({ commands: [{ kind: 'startLineage', lineage: 5, node: 'a', forgotten: [] }] })
  Object.assign(log.entries[2], { kind: 'configuration', configuration: { voters: ['a'], learners: [] } })
  return log
}

function copyOf(recovery, lineage = 0) {
  const node = raftNodeOf('a', recovery, new SeededRandom(1))
  const log = recordedLog()
  const campaigns = () => {
    node.campaign()
    return node.role === 'candidate'
  }
  return { copy: new MetadataCopy({ node, recovery, lineage, log }), log, campaigns }
}

test('a copy starts from the stored snapshot', () => {
  const log = foundedLog()
  const { copy } = copyOf({ ...log, snapshot: snapshotOf(log.entries) })

  expect(copy.metadata.clusterName).toBe('test')
  expect(copy.appliedIndex).toBe(2)
})

test('a node follows the last lineage of its log, even before it is applied', () => {
  expect(copyOf(foundedLog()).copy.lineage).toBe(0)
  expect(copyOf(forkedLog()).copy.lineage).toBe(5)
})

test.each(['at its start', 'later'])(
  'a node that follows a lineage %s does not campaign until it has its first entry',
  (when) => {
    const { entries } = forkedLog()
    const { copy, campaigns } = copyOf(foundedLog(), when === 'later' ? 0 : 5)
    if (when === 'later') copy.follows(5)
    copy.apply(entries[0])
    copy.apply(entries[1])
    expect(campaigns()).toBe(false)

    copy.apply(entries[2])
    expect(copy.isWhole).toBe(true)
    expect(campaigns()).toBe(true)
  },
)

test('a snapshot of the lineage completes the log, and is passed to the listeners', () => {
  const { copy } = copyOf(foundedLog(), 5)
  const calls = []
  copy.onRestored(({ lineage }) => calls.push(lineage))
  const steps = copy.beginRestore(snapshotOf(forkedLog().entries), () => calls.push('done'))
  while (!steps.step());

  expect(copy.isWhole).toBe(true)
  expect(calls).toEqual([5, 'done'])
})

test('empty, malformed and repeated entries cause no events, and only a malformed one is logged', () => {
  const { copy, log } = copyOf(foundedLog())
  const indexes = []
  copy.onEvents((_events, index) => indexes.push(index))
  const first = entryOf(1, addVhost('v'))
  for (const [at, data] of [first.data, new Uint8Array(0), Uint8Array.of(255), first.data].entries())
    copy.apply({ index: at + 1, data })

  expect(indexes).toEqual([1])
  expect(log.matching('skipped')).toMatchObject([{ index: 3 }])
})
