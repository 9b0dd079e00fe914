import { SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { TestCluster } from '../../test-support/test-cluster.ts'
import { SettingsComparison } from './settings-comparison.ts'

test('both nodes know a difference until it is removed, and ignore a node that does not compare', () => {
  const cluster = new TestCluster()
  const [a, b] = cluster.running('a', 'b', 'c')
  const compare = ({ service, id }, settings) => {
    const comparison = new SettingsComparison(service, id, settings, SILENT_LOG)
    cluster.run(100)
    return comparison
  }
  const ofA = compare(a, { net_ticktime: '5', vhost_max: '9', added_later: '1' })
  const ofB = compare(b, { net_ticktime: '60', vhost_max: '9' })
  const expected = [{ setting: 'net_ticktime', values: { 'rabbit@a': '5', 'rabbit@b': '60' } }]
  expect(ofA.differences()).toEqual(expected)
  expect(ofB.differences()).toEqual(expected)

  b.stop()
  b.start()
  compare(b, { net_ticktime: '5', vhost_max: '9' })
  expect(ofA.differences()).toEqual([])
})
