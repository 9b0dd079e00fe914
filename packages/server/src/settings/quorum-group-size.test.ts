import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { quorumGroupSizeFilter } from './quorum-group-size.ts'

function defaultsOf(name: string) {
  const proposed = []
  const command = { kind: 'declareQueue', name, arguments: plainToTable({ 'x-queue-type': 'quorum' }) }
  const next = { propose: (filtered) => proposed.push(filtered) }
  quorumGroupSizeFilter(1)(command, () => {}, next)
  expect(proposed).toHaveLength(1)
  return proposed[0].quorumDefaults
}

test('the configured size applies to a quorum queue', () => {
  expect(defaultsOf('q')).toEqual({ groupSize: 1 })
})

test('the dropped messages of a queue from before the flag get three replicas, like the queue', () => {
  expect(defaultsOf('amq.dropped.q')).toBeUndefined()
})
