import { expect, test } from 'vitest'
import { load, MAIN } from '../../test-support/config-fixture.ts'
import { settingsTable } from '../schema.ts'
import { DIFFERING_KEYS } from './differing-keys.ts'

function differences(lines: string, environment = {}): string {
  const { value } = load({ files: { [MAIN]: lines }, environment, argv: ['--config', MAIN, '--check'] })
  return value.check.differences.join('\n')
}

test('every key of the table is a setting', () => {
  const known = Object.values(settingsTable('host')).map(({ key }) => key)
  expect(known).toEqual(expect.arrayContaining(DIFFERING_KEYS.flatMap(({ keys }) => keys)))
})

test('a key with another meaning is reported if it is set, and its default if it is not', () => {
  expect(differences('net_ticktime = 60')).toMatch(/^net_ticktime: an unreachable node/m)
  expect(differences('net_ticktime = 60')).not.toContain('the default of net_ticktime')
  expect(differences('')).toContain('the default of net_ticktime: 5 s (RabbitMQ: 60 s)')
  expect(differences('')).not.toMatch(/^net_ticktime/m)
})

test.each([
  ['an alias', 'management.listener.port = 15672', 'the default of management.tcp.port'],
  ['another key for the same value', 'vm_memory_high_watermark.absolute = 1GB', 'the default of vm_memory'],
])('%s replaces a default', (_, line, text) => {
  expect(differences('')).toContain(text)
  expect(differences(line)).not.toContain(text)
})

test('the defaults of a feature are reported only if a key or a plugin turns it on', () => {
  expect(differences('')).not.toContain('mqtt')
  expect(differences('', { RABBITMQ_ENABLED_PLUGINS: 'rabbitmq_mqtt' })).toContain('mqtt.durable_queue_type')
  expect(differences('mqtt.listeners.tcp.1 = 1883')).toMatch(/mqtt.durable_queue_type.*^mqtt.listeners.tcp: /ms)
})
