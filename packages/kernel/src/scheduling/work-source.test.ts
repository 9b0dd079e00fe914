import { expect, test } from 'vitest'
import { WorkSource } from './work-source.ts'

const groupOf = (kind, vhost = '') => Object.assign(new WorkSource(kind, 'name'), { vhost }).group

test('all connections that have not logged in share one group, apart from the vhosts (SCHEDULER-3)', () => {
  expect(groupOf('connection')).toBe(groupOf('connection'))
  expect(groupOf('connection')).not.toBe(groupOf('connection', '/'))
})

test('each peer is a group of its own (SCHEDULER-3)', () => {
  expect(groupOf('peer')).not.toBe(groupOf('peer'))
})
