import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fail, ok } from '@warren/kernel'
import { expect, onTestFinished, test } from 'vitest'
import { captureRun } from '../../test-support/captured-run.ts'

const NODE = {
  plugins: ['rabbitmq_management', 'rabbitmq_management_agent'],
  listed: ['rabbitmq_management'],
  version: '3.13.7',
}

async function plugins(argv: readonly string[], isRunning = true, environment = {}) {
  const { exitCode, out, err } = await captureRun({
    program: 'rabbitmq-plugins',
    environment,
    argv: [...argv, ...(argv.includes('--offline') ? [] : ['--erlang-cookie', 'SECRET'])],
    executeControl: async () =>
      isRunning ? ok(NODE) : fail({ kind: 'unreachable', reason: 'refused', text: 'nobody there' } as never),
  })
  return [exitCode, out + err]
}

test("the list has what the node has, in RabbitMQ's form", async () => {
  expect(await plugins(['list'])).toEqual([
    0,
    `Listing plugins with pattern ".*" ...
 Configured: E = explicitly enabled; e = implicitly enabled
 | Status: * = running on rabbit@hare
 |/
[  ] rabbitmq_event_exchange    3.13.7
[E*] rabbitmq_management        3.13.7
[e*] rabbitmq_management_agent  3.13.7
[  ] rabbitmq_mqtt              3.13.7
[  ] rabbitmq_stomp             3.13.7
[  ] rabbitmq_stream            3.13.7
[  ] rabbitmq_stream_management 3.13.7
[  ] rabbitmq_web_amqp          3.13.7
[  ] rabbitmq_web_mqtt          3.13.7
[  ] rabbitmq_web_stomp         3.13.7
`,
  ])
  expect(await plugins(['list', '-E', '-m', '-q'])).toEqual([0, 'rabbitmq_management\n'])
})

test('what is built in is enabled, whether a node runs or not', async () => {
  expect(await plugins(['enable', '--offline', 'rabbitmq_management'])).toEqual([
    0,
    expect.stringMatching(
      /^Enabling plugins on node rabbit@hare:\nrabbitmq_management\n.*\n {2}rabbitmq_management\n/s,
    ),
  ])
  expect(await plugins(['enable', 'rabbitmq_management'], false)).toEqual([0, expect.any(String)])
  expect(await plugins(['-q', 'is_enabled', 'rabbitmq_management'])).toEqual([
    0,
    'Plugin rabbitmq_management is enabled on node rabbit@hare\n',
  ])
})

test.each([
  [{ kind: 'unreachable', reason: 'refused', text: 'nobody there' }, 0],
  [{ kind: 'timeout', timeoutMs: 1 }, 78],
])('without a cookie, a command works offline only if no node listens: %j', async (failure, exitCode) => {
  const argv = ['enable', 'rabbitmq_management']
  const run = await captureRun({ program: 'rabbitmq-plugins', argv, executeControl: async () => fail(failure) })
  expect(run.exitCode).toBe(exitCode)
})

test('what is not there cannot be enabled, and what is cannot be disabled', async () => {
  expect(await plugins(['-q', 'enable', 'rabbitmq_top'])).toEqual([
    70,
    'Error:\n{:plugins_not_found, [:rabbitmq_top]}\n',
  ])
  expect(await plugins(['-q', 'is_enabled', 'rabbitmq_mqtt'])).toEqual([69, expect.stringContaining('is not enabled')])
  expect(await plugins(['-q', 'disable', 'rabbitmq_management'])).toEqual([
    69,
    "Error:\nrabbitmq_management: built in and cannot be disabled. Configure 'management.tcp.port = none' to close the port of rabbitmq_management\n",
  ])
  expect(await plugins(['-q', 'disable', 'rabbitmq_mqtt'])).toEqual([0, expect.any(String)])
})

test('enabling the event exchange fails if no node can apply it', async () => {
  const argv = ['-q', 'enable', 'rabbitmq_event_exchange']
  expect(await plugins([...argv, '--offline'])).toEqual([69, expect.stringContaining('against a running node')])
  // NODE ignores the request.
  expect(await plugins(argv)).toEqual([70, expect.stringContaining('plugins_not_found')])
})

test('without a node the event exchange is enabled and disabled in the enabled_plugins file', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-plugins-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'enabled_plugins')
  const offline = (command: string, environment: object = { RABBITMQ_CONFIG_FILE: join(folder, 'rabbitmq.conf') }) =>
    plugins(['-q', command, '--offline', 'rabbitmq_event_exchange'], false, environment)

  expect(await offline('enable')).toEqual([0, expect.stringContaining(file)])
  expect(readFileSync(file, 'utf8')).toBe('[rabbitmq_event_exchange].\n')
  expect((await offline('is_enabled'))[0]).toBe(0)

  writeFileSync(file, "% ours\r\n[rabbitmq_management,\r\n 'rabbitmq_event_exchange'].\r\n")
  expect((await offline('disable', { RABBITMQ_ENABLED_PLUGINS_FILE: file }))[0]).toBe(0)
  expect(readFileSync(file, 'utf8')).toBe('[rabbitmq_management].\n')

  writeFileSync(file, 'rabbitmq_management')
  expect(await offline('enable')).toEqual([69, expect.stringContaining('not a list of plugins')])
  expect(readFileSync(file, 'utf8')).toBe('rabbitmq_management')
})

test('a missing peer discovery plugin is refused with the alternatives', async () => {
  const argv = ['--offline', 'enable', 'rabbitmq_peer_discovery_consul']
  expect(await plugins(argv)).toEqual([70, expect.stringContaining('classic_config, dns or k8s')])
})

test('only the plugins that were enabled by name are listed as explicitly enabled', async () => {
  const node = {
    ...NODE,
    plugins: ['rabbitmq_management', 'rabbitmq_mqtt', 'rabbitmq_shovel'],
    listed: ['rabbitmq_shovel'],
  }
  const list = async (option: string) => {
    const argv = ['list', option, '-m', '-q', '--erlang-cookie', 'SECRET']
    return (await captureRun({ program: 'rabbitmq-plugins', argv, executeControl: async () => ok(node) })).out
  }
  expect(await list('-E')).toBe('rabbitmq_shovel\n')
  expect(await list('-e')).toBe('rabbitmq_management\nrabbitmq_mqtt\nrabbitmq_shovel\n')
})

test('without a node, a built-in plugin is added to an existing enabled_plugins file, but creates none', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-plugins-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'enabled_plugins')
  const offline = (...argv: string[]) =>
    plugins(['-q', ...argv, '--offline'], false, { RABBITMQ_ENABLED_PLUGINS_FILE: file })

  expect((await offline('enable', 'rabbitmq_shovel'))[0]).toBe(0)
  expect(existsSync(file)).toBe(false)

  writeFileSync(file, '[].')
  await offline('enable', 'rabbitmq_shovel')
  expect(await offline('list', '-E', '-m')).toEqual([0, 'rabbitmq_shovel\n'])
})
