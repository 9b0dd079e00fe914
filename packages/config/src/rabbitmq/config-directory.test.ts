import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { config, warnings } from '../../test-support/config-fixture.ts'
import { findConfigFile, withNodeVariables } from './config-directory.ts'

const IMAGE = { WARREN_CONFIG_DIR: '/etc/rabbitmq' }
const ONLY_LOOPBACK = { loopbackUsers: ['guest'], privateAddressUsers: [] }
const DEFAULTS = readFileSync(
  new URL('../../../../deploy/container/rabbitmq/conf.d/10-defaults.conf', import.meta.url),
  'utf8',
)

test('the other files apply whatever the main file is named', () => {
  const files = {
    '/etc/rabbitmq/custom.conf': 'heartbeat = 30',
    '/etc/rabbitmq/conf.d/20-limits.conf': 'channel_max = 7',
    '/etc/rabbitmq/advanced.config': '[{rabbit, [{frame_max, 8192}]}].',
    '/etc/rabbitmq/enabled_plugins': '[rabbitmq_mqtt].',
  }
  const environment = { ...IMAGE, RABBITMQ_CONFIG_FILE: '/etc/rabbitmq/custom' }
  expect(config({ files, environment })).toMatchObject({
    heartbeatSeconds: 30,
    channelMax: 7,
    frameMax: 8192,
    plugins: ['rabbitmq_mqtt'],
  })
})

test('the files beside a rabbitmq.conf in another directory take precedence', () => {
  const files = {
    '/config/rabbitmq.conf': '',
    '/config/conf.d/1.conf': 'heartbeat = 2',
    '/config/enabled_plugins': '[rabbitmq_stomp].',
    '/etc/rabbitmq/conf.d/2.conf': 'heartbeat = 1\nchannel_max = 7',
    '/etc/rabbitmq/enabled_plugins': '[rabbitmq_mqtt].',
  }
  const environment = { ...IMAGE, RABBITMQ_CONFIG_FILE: '/config/rabbitmq.conf' }
  expect(config({ files, environment })).toMatchObject({
    heartbeatSeconds: 2,
    channelMax: 7,
    plugins: ['rabbitmq_stomp'],
  })
})

test.each([
  [{ '/etc/rabbitmq/rabbitmq.conf': 'heartbeat = 3' }],
  [{ '/etc/rabbitmq/rabbitmq.config': '[{rabbit, [{heartbeat, 3}]}].' }],
  [{ '/etc/rabbitmq/rabbitmq-env.conf': 'CONFIG_FILE=/srv/own', '/srv/own.conf': 'heartbeat = 3' }],
])('the main file is found in %j', (files) => {
  expect(config({ files, environment: IMAGE, argv: [] }).heartbeatSeconds).toBe(3)
})

test('the directory needs no main file', () => {
  expect(warnings({ environment: IMAGE })).toEqual([])
})

test("a file with the former name of the image's defaults overrides them", () => {
  const files = { '/etc/rabbitmq/conf.d/10-defaults.conf': DEFAULTS }
  expect(config({ files, environment: IMAGE }).privateAddressUsers).toEqual(['guest'])
  const former = { ...files, '/etc/rabbitmq/conf.d/10-container.conf': 'loopback_users.guest = true' }
  expect(config({ files: former, environment: IMAGE })).toMatchObject(ONLY_LOOPBACK)
})

test("the image's defaults do not open guest against a main file in another directory", () => {
  const files = { '/etc/rabbitmq/conf.d/10-defaults.conf': DEFAULTS, '/srv/own.conf': 'loopback_users.guest = true' }
  const environment = { ...IMAGE, RABBITMQ_CONFIG_FILE: '/srv/own.conf' }
  expect(config({ files, environment })).toMatchObject(ONLY_LOOPBACK)
  expect(config({ files: { ...files, '/srv/own.conf': '' }, environment }).privateAddressUsers).toEqual(['guest'])
})

test.each(['loopback_users.guest = false', 'loopback_users = none'])("%s lifts the image's limit on guest", (line) => {
  for (const file of ['/etc/rabbitmq/rabbitmq.conf', '/etc/rabbitmq/conf.d/20-own.conf']) {
    const files = { '/etc/rabbitmq/conf.d/10-defaults.conf': DEFAULTS, [file]: line }
    expect(config({ files, environment: IMAGE }).loopbackUsers, file).toEqual([])
  }
})

test("the main file overrides the image's defaults, but not an operator's file of the same name", () => {
  const load = (defaults) => {
    const files = {
      '/etc/rabbitmq/conf.d/10-defaults.conf': defaults,
      '/etc/rabbitmq/rabbitmq.conf': 'loopback_users.guest = true',
    }
    return config({ files, environment: IMAGE })
  }
  expect(load(DEFAULTS)).toMatchObject(ONLY_LOOPBACK)
  expect(load('loopback_users.guest = false').loopbackUsers).toEqual([])
})

test('a main file that another one hides is reported', () => {
  const files = { '/etc/rabbitmq/rabbitmq.conf': 'heartbeat = 3', '/etc/rabbitmq/rabbitmq.config': '[].' }
  expect(warnings({ files, environment: IMAGE, argv: [] })).toEqual([
    '/etc/rabbitmq/rabbitmq.conf is ignored, because /etc/rabbitmq/rabbitmq.config exists',
  ])
})

test("with a volume, RabbitMQ's variables place the data unless the operator names a directory", () => {
  const environment = { WARREN_VOLUME: '/absent/lib', RABBITMQ_MNESIA_BASE: '/absent/data' }
  expect(config({ environment })).toMatchObject({
    dataDirectory: '/absent/data/warren',
    pidFile: '/absent/data/rabbit@hare.pid',
    warnings: [],
  })
  expect(config({ environment: { ...environment, WARREN_DATA_DIR: '/own' } }).dataDirectory).toBe('/own')
})

test("ctl finds the node's files, and reads its name from rabbitmq-env.conf unless the environment has one", () => {
  const directory = mkdtempSync(join(tmpdir(), 'warren-etc-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  writeFileSync(join(directory, 'rabbitmq-env.conf'), 'NODENAME=bunny@$HOSTNAME\r\nDEFAULT_PASS=hush\r\n')
  const environment = { WARREN_CONFIG_DIR: directory, RABBITMQ_CONFIG_FILE: '/srv/custom.conf' }

  expect(findConfigFile('enabled_plugins', environment)).toBe(join(directory, 'enabled_plugins'))
  expect(withNodeVariables(environment, 'hare')).toEqual({ ...environment, RABBITMQ_NODENAME: 'bunny@hare' })
  expect(withNodeVariables({ ...environment, RABBITMQ_NODENAME: 'own' }, 'hare')['RABBITMQ_NODENAME']).toBe('own')
})
