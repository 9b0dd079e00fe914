import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { config } from '../../../config/test-support/config-fixture.ts'
import { EnabledPlugins } from './enabled-plugins.ts'

function start(name = 'enabled_plugins', pluginRefusals = new Map()) {
  const folder = mkdtempSync(join(tmpdir(), 'warren-plugins-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const pluginsFile = join(folder, name)
  const plugins = new EnabledPlugins({ ...config(''), pluginsFile, pluginRefusals })
  return { plugins, pluginsFile, ports: () => plugins.listeners.map(({ address }) => address.port) }
}

test("a plugin opens RabbitMQ's ports with its dependency, and is disabled with it", async () => {
  const { plugins, pluginsFile, ports } = start()
  expect(ports()).toEqual([])
  await plugins.change(['rabbitmq_web_mqtt', 'rabbitmq_stream'], [])
  expect(ports()).toEqual([1883, 5552, 15675])
  await plugins.change([], ['rabbitmq_mqtt'])
  expect([ports(), readFileSync(pluginsFile, 'utf8')]).toEqual([[5552], '[rabbitmq_stream].\n'])
})

test('nothing changes if a port is in use, the file cannot be written, or a restriction cannot be honoured', async () => {
  const [taken, unwritable] = [start(), start('missing/enabled_plugins')]
  const restricted = start(undefined, new Map([['rabbitmq_mqtt', 'not supported']]))
  taken.plugins.applyListeners = async () => {
    if (taken.ports().length > 0) throw new Error('in use')
  }
  const reasons = new Map([
    [taken, 'in use'],
    [unwritable, 'cannot be written'],
    [restricted, 'not supported'],
  ])
  for (const [{ plugins, pluginsFile, ports }, reason] of reasons) {
    expect(await plugins.change(['rabbitmq_web_mqtt'], [])).toEqual({
      ok: false,
      error: expect.stringContaining(reason),
    })
    expect([ports(), plugins.enabled, existsSync(pluginsFile)]).toEqual([[], [], false])
  }
})

test('a built-in plugin that is enabled by name is stored, and a file that cannot be written is only a warning', () => {
  const [writable, unwritable] = [start(), start('missing/enabled_plugins')]
  expect(writable.plugins.listBuiltIn(['rabbitmq_shovel'])).toEqual([])
  expect(readFileSync(writable.pluginsFile, 'utf8')).toBe('[rabbitmq_shovel].\n')

  expect(unwritable.plugins.listBuiltIn(['rabbitmq_shovel'])).toEqual([expect.stringContaining('cannot be written')])
  expect(unwritable.plugins.listed).toEqual(['rabbitmq_shovel'])
})
