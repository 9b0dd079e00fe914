import { expect, test } from 'vitest'
import { advanced, config } from '../../test-support/config-fixture.ts'

test.each([
  ['', ['stdout']],
  ['log.console.stdio = stderr', ['stderr']],
  ['log.dir = /logs', ['/logs/rabbit@hare.log', 'stdout']],
  ['log.dir = /logs\nlog.file = false', ['stdout']],
  ['log.console = false', ['/srv/.warren/rabbit@hare/log/rabbit@hare.log']],
  ['log.console = false\nlog.file = /dev/stdout', ['stdout']],
  ['log.console = false\nlog.file = false', ['stdout']],
  ['log.console = false\nlog.syslog = true', ['syslog']],
  ['log.console = false\nlog.journald = true', ['stdout']],
  ['log.console = false\nlog.file = false\nlog.exchange = true', ['stdout', 'exchange']],
  ['log.console = false\nlog.journald = false\nlog.file = /a.log', ['/a.log']],
  ['log.connection.file = /c.log', ['stdout', '/c.log']],
  [{ environment: { RABBITMQ_LOGS: '-', RABBITMQ_LOG_BASE: '/logs' } }, ['stdout']],
  [{ environment: { RABBITMQ_LOGS: 'a.log', RABBITMQ_LOG_BASE: '/logs' } }, ['/logs/a.log', 'stdout']],
])('%j logs to %j', (given, expected) => {
  expect(config(given).logOutputs.map(({ kind, path }) => path ?? kind)).toEqual(expected)
})

test('advanced.config sets the file, its level and its rotation', () => {
  const file = '{file, [{file, "/a.log"}, {level, debug}, {date, "$W0D23"}, {count, 5}]}'
  expect(config(advanced(`{rabbit, [{log, [${file}]}]}`)).logOutputs).toMatchObject([
    { path: '/a.log', level: 'debug', rotation: { count: 5, schedule: { weekday: 0, hour: 23, minute: 0 } } },
    { kind: 'stdout', level: 'info' },
  ])
})

test.each([
  'log.syslog = true\nlog.syslog.transport = tsl',
  'log.syslog = true\nlog.syslog.transport = tls\nlog.syslog.ssl_options.versions.1 = tlsv1',
  advanced('{syslog, [{protocol, {rfc5424, tls, [{verify, verify_peer}]}}]}', 'log.syslog = true'),
])('syslog is off if its transport cannot be honoured: %j', (given) => {
  const { logOutputs, warnings } = config(given)
  expect(logOutputs).toMatchObject([{ kind: 'stdout' }])
  expect(warnings).toContainEqual(expect.stringContaining('log.syslog is off'))
})

test.each([
  ['log.file.level = debug', { bytesMax: 10 * 1024 ** 2, count: 4 }],
  ['log.file = a.log\nlog.file.rotation.size = 0', { bytesMax: 0 }],
  ['log.file.rotation.date = $D0', { bytesMax: 0 }],
  ['log.dir = /logs', { bytesMax: 0 }],
])('%j has the rotation %j', (given, expected) => {
  expect(config(given).logOutputs[0].rotation).toMatchObject(expected)
})
