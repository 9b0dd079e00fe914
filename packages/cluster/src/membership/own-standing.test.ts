import { expect, test } from 'vitest'
import { ScriptedNode, STANDBY } from '../../test-support/scripted-node.ts'
import { OwnStanding } from './own-standing.ts'

function caughtUp(...changes) {
  const node = new ScriptedNode({ sites: { lastChange: { begunAt: 1 } } }, ...changes)
  const standing = new OwnStanding({ self: node.self, log: node.log, metadata: () => node.metadata })
  const reasons = []
  standing.onDeclaredDown((reason) => reasons.push(reason))
  standing.caughtUp()
  return { node, standing, reasons }
}

test.each([
  ['removed', { members: { a: null } }, 1],
  ['down', { members: { a: { incarnation: 2 } } }, 1],
  ['siteChanged', { sites: { lastChange: { begunAt: 2 } } }, 0],
])('the reason "%s" ends an incarnation for good', (reason, change, errors) => {
  const { node, standing, reasons } = caughtUp()
  standing.announced()
  node.set(change)
  standing.membersChanged()
  standing.caughtUp()
  standing.announced()

  expect(reasons).toEqual([reason])
  expect(standing.isStarted).toBe(false)
  expect(standing.isRemoved).toBe(reason === 'removed')
  expect(node.log.lines).toHaveLength(errors)
})

test('SLICED-8: a node does not take the first slice of its removal for a failure', () => {
  const { node, standing, reasons } = caughtUp()
  standing.announced()
  node.set({ members: { a: { running: false } } })
  node.metadata.unfinished = { command: { kind: 'removeMember', id: 'a' } }
  standing.membersChanged()

  expect(reasons).toEqual(['removed'])
})

test('a stopping node is not notified that it is down', () => {
  const { standing, reasons } = caughtUp()
  standing.stop()
  standing.declareDown('down')

  expect(reasons).toEqual([])
})

test('the site in the metadata overrides the configured one, with a warning', () => {
  const { node, standing } = caughtUp({ members: { a: STANDBY } })

  expect(standing.isStandby).toBe(true)
  expect(node.log.matching('cluster_site ignored')).toMatchObject([{ configured: 'default', site: 'west' }])
})
