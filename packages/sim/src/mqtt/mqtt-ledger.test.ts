import { expect, test, vi } from 'vitest'
import { World } from '../world/world.ts'
import { MqttLedger } from './mqtt-ledger.ts'

test.each([
  ['is running', undefined, ['persistent 1', 'clean 1']],
  ['was declared down and has the bindings', 53, ['persistent 1', 'clean 1']],
  ['was declared down before it had the bindings', 52, ['persistent 1']],
])('the receivers of a message through a node that %s (SIM-MQTT-6)', (_, outdatedIndex, owed) => {
  const ledger = new MqttLedger(new World(1), ['persistent'])
  const message = { topic: 't', payload: '1', qos: 1, retain: false }
  ledger.listening('clean', 53)

  ledger.published(message, outdatedIndex)
  ledger.acknowledged(message)

  expect(ledger.owed).toEqual(owed)
})

const DAY_MS = 86_400_000

test.each([
  ['by a day after the publish', true, 1, DAY_MS],
  ['by a year before the publish', true, -1, 365 * DAY_MS],
  ['by a year after the publish', false, 1, 365 * DAY_MS],
])('if a clock was stepped %s, a repeated QoS 2 message fails: %s (SIM-MQTT-2)', (_, fails, atMs, stepMs) => {
  const world = new World(1)
  const fail = vi.spyOn(world, 'fail').mockReturnValue(undefined)
  const ledger = new MqttLedger(world, ['persistent'])
  const message = { topic: 't', payload: '1', qos: 2, retain: false }
  ledger.published(message)
  world.clockSteps.record(world.nowMs + atMs, stepMs)
  ledger.delivered('persistent', message)
  ledger.delivered('persistent', message)

  expect(fail).toHaveBeenCalledTimes(Number(fails))
})
