import { expect, test } from 'vitest'
import { config, MAIN, problems, warnings } from '../../test-support/config-fixture.ts'

test('the zone and the machine come from keys or variables, and an empty variable is unset', () => {
  const files = { [MAIN]: 'node.zone = eu-west-1a\nnode.machine = host.example.org' }
  expect(config({ files })).toMatchObject({ zone: 'eu-west-1a', machine: 'host.example.org' })
  expect(config({ environment: { WARREN_ZONE: 'b', WARREN_MACHINE: '' } })).toMatchObject({
    zone: 'b',
    machine: undefined,
  })
})

test.each(['two words', 'a"b', 'x'.repeat(254)])('an invalid label prevents the start (%#)', (zone) => {
  expect(problems({ environment: { WARREN_ZONE: zone } })).toEqual([expect.stringContaining('WARREN_ZONE')])
})

test("rebuilding is off by default, and RabbitMQ's reconciliation keys are accepted", () => {
  expect(config('').rebuildAfterSeconds).toBeUndefined()
  expect(config('replicas.rebuild_after = never').rebuildAfterSeconds).toBeUndefined()
  expect(config('replicas.rebuild_after = 30m').rebuildAfterSeconds).toBe(1800)
  const keys = ['enabled = true', 'target_group_size = 5', 'auto_remove = true', 'interval = 1000']
  const file = keys.map((line) => `quorum_queue.continuous_membership_reconciliation.${line}`).join('\n')
  expect(config(file)).toMatchObject({ isReconciling: true, targetGroupSize: 5 })
  expect(warnings(file)).toEqual([])
})
