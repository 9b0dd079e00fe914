import { USER_LIMITS } from '@warren/model'
import { expect, test } from 'vitest'
import { LimitTable } from './limit-table.ts'

function open() {
  const parameters = []
  const listeners = {}
  const table = new LimitTable({
    current: { parameters: () => parameters },
    onEvents: (events) => Object.assign(listeners, { events }),
    onRestored: (restored) => Object.assign(listeners, { restored }),
  })
  return { table, parameters, listeners }
}

test('a snapshot brings its limits, and its other parameters are ignored', () => {
  const { table, parameters, listeners } = open()
  const value = '{"max-channels":3}'
  parameters.push({ component: USER_LIMITS, name: 'anna', value }, { component: 'shovel', name: 'bob', value })

  listeners.restored()

  expect([...table.all('user')]).toMatchObject([['anna', { channels: 3 }]])
})

test('unrelated events leave the generation unchanged', () => {
  const { table, listeners } = open()
  const { generation } = table

  listeners.events([{ kind: 'queueDeclared' }])

  expect(table.generation).toBe(generation)
})
