import { expect, test } from 'vitest'
import { OperatorCluster } from '../../test-support/operator-cluster.ts'
import { memberFindings } from '../findings/local-findings.ts'
import { degradationRefusal } from './degraded-nodes.ts'

function withHealth(health) {
  const { app, node } = new OperatorCluster()
  const healthy = app.health(node.id)
  app.health = (id) => (id === node.id ? { ...healthy, ...health } : healthy)
  return { app, node }
}

test.each([
  ['hung', 'disk', 'error'],
  ['slow', 'link', 'warning'],
])('a finding names the node with a %s %s', (state, part, severity) => {
  const { app, node } = withHealth({ state, part })
  expect(memberFindings(app)).toMatchObject([
    { type: 'node_degraded', severity, object: { name: node.name }, facts: { state, part } },
  ])
})

test.each([
  ['is demoted', { state: 'hung', part: 'disk', isDemoted: true }, expect.stringContaining('hung disk')],
  ['has no healthy substitute', { state: 'hung', part: 'disk' }, undefined],
  ['has recovered', { isDemoted: true }, undefined],
])('the readiness of a node that %s', (_, health, refusal) => {
  const { app, node } = withHealth(health)
  expect(degradationRefusal(app, node.id)).toEqual(refusal)
})

test.each([
  ['has a read-only volume', { diskFailure: 'EROFS' }, 'cannot write'],
  ['was declared down', { isDeclaredDown: true }, 'declared it down'],
])('a node that %s is not ready', (_, faults, reason) => {
  const { app, node } = new OperatorCluster()
  app.ownFaults = () => faults
  expect(degradationRefusal(app, node.id)).toContain(reason)
})
