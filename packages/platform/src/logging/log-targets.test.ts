import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { config } from '../../../config/test-support/config-fixture.ts'
import { lastScheduledMs } from './log-file.ts'
import { LogControl, openLog } from './logging.ts'
import { SyslogOutput } from './syslog-output.ts'

const WAIT = { timeout: 10_000, interval: 5 }

function open(...keys: string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'warren-log-'))
  // The log thread may create the file while the directory is being removed.
  onTestFinished(() => rmSync(directory, { recursive: true, maxRetries: 5 }))
  const all = [`dir = ${directory}`, 'file = a', 'file.formatter.plaintext.format = $msg', ...keys]
  const { logOutputs: outputs } = config(all.map((key) => `log.${key}`).join('\n'))
  const [lines, control] = [[] as string[], new LogControl()]
  const log = openLog({ outputs, control, sink: { write: (line) => lines.push(line) } })
  const path = (name: string) => join(directory, name)
  const files = () => Object.fromEntries(readdirSync(directory).map((name) => [name, readFileSync(path(name), 'utf8')]))
  return { log, lines, control, path, files }
}

test('each output has its own level, until an operator sets one', async () => {
  const { log, lines, control, files } = open('file.level = debug', 'console.level = error')
  log.debug('one')
  control.level = 'info'
  log.debug('two')
  log.info('three')
  await expect.poll(files, WAIT).toEqual({ a: 'one\nthree\n' })
  expect(lines).toEqual([expect.stringContaining('three')])
})

test('a category with a file is logged only there', async () => {
  const { log, files } = open('connection.file = c')
  log.scope('connection').info('one')
  log.scope('queue').info('two')
  await expect.poll(files, WAIT).toEqual({ c: 'one\n', a: 'two\n' })
})

test.each([
  [0, { a: '7\n' }],
  [2, { a: '7\n', 'a.0': '5\n6\n', 'a.1': '3\n4\n' }],
])('rotation by size keeps %i files', async (count, expected) => {
  const { log, files } = open('file.rotation.size = 4', `file.rotation.count = ${count}`)
  for (const digit of '1234567') log.info(digit)
  await expect.poll(files, WAIT).toEqual(expected)
})

test('a file from before the rotation time is rotated and compressed', async () => {
  const { log, files, path } = open(
    'file.rotation.date = $D0',
    'file.rotation.count = 1',
    'file.rotation.compress = true',
  )
  writeFileSync(path('a'), 'old\n')
  utimesSync(path('a'), 1, 1)
  log.info('new')
  await expect.poll(files, WAIT).toEqual({ a: 'new\n', 'a.0.gz': expect.any(String) })
  expect(gunzipSync(readFileSync(path('a.0.gz'))).toString()).toBe('old\n')
})

test.each([
  ['$H45', '03-10T11:45'],
  ['$D12H30', '03-10T12:30'],
  ['$D13', '03-09T13:00'],
  ['$W0D23', '03-07T23:00'],
  ['$M5', '03-05T00:00'],
  ['$M31', '02-28T00:00'],
  ['$MLD6', '02-28T06:00'],
])('on Wednesday, 10 March at 12:30, the last rotation of %s was at %s', (date, expected) => {
  const { schedule } = config(`log.file.rotation.date = ${date}`).logOutputs[0].rotation
  expect(lastScheduledMs(schedule, Date.parse('2027-03-10T12:30'))).toBe(Date.parse(`2027-${expected}`))
})

test('a file that another program renames is created again', async () => {
  const { log, files, path } = open()
  log.info('one')
  await expect.poll(files, WAIT).toEqual({ a: 'one\n' })
  renameSync(path('a'), path('b'))
  log.info('two')
  await expect.poll(files, WAIT).toEqual({ b: 'one\n', a: 'two\n' })
})

test('lines go to the console while their file cannot be written', async () => {
  const { log, lines, path } = open('console = false', 'file = folder/a')
  writeFileSync(path('folder'), '')
  log.info('one')
  log.info('two')
  await expect.poll(() => lines, WAIT).toHaveLength(3)
  rmSync(path('folder'))
  log.info('three')
  expect(lines).toEqual([expect.stringContaining('log output failed'), 'one\n', 'two\n'])
  await expect.poll(() => readFileSync(path('folder/a'), 'utf8'), WAIT).toBe('three\n')
})

test.each([
  [['.plaintext.format = [$level] $n $msg'], /^\[warning\] 1 event n=1\n$/],
  [['.time_format = rfc3339_space', '.level_format = uc3'], /^[\d-]{10} [\d:]{8}\.\d{6}[+-]\d\d:\d\d WRN /],
  [[' = json', '.time_format = epoch_secs', '.json.field_map = time:ts msg *:-'], /^{"ts":\d{10},"msg":"event"}\n$/],
  [
    [' = json', '.json.verbosity_map = warning:0 *:2', '.json.field_map = verbosity:v time:-'],
    /^{"v":0,"level":"warning","n":1,/,
  ],
])('the formatter obeys %j', (options, expected) => {
  const { log, lines } = open(...options.map((option) => `console.formatter${option}`))
  log.warn('event', { n: 1 })
  expect(lines).toEqual([expect.stringMatching(expected)])
})

function openSyslog(port: number, ...keys: string[]): SyslogOutput {
  const file = ['log.syslog = true', ...[`port = ${port}`, ...keys].map((key) => `log.syslog.${key}`)].join('\n')
  const output = new SyslogOutput(config(file).logOutputs[0].server, () => undefined)
  onTestFinished(() => output.close())
  return output
}

test('syslog over UDP has the facility, the severity and the identity', async () => {
  const server = createSocket('udp4').bind(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  openSyslog(server.address().port, 'facility = local0', 'identity = mq').write('event\n', 'warn')
  const [message] = await once(server, 'message')
  expect(String(message)).toMatch(/^<132>\w{3} [ \d]\d [\d:]{8} \S+ mq\[\d+\]: event$/)
})

test('syslog that ends before it has connected still sends its lines', async () => {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const output = openSyslog(server.address().port, 'transport = tcp')

  output.write('last line', 'info')
  output.end()

  const [socket] = await once(server, 'connection')
  expect(await text(socket)).toMatch(/last line$/)
})

test('syslog over TCP counts bytes, limits its buffer and reconnects', async () => {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const output = openSyslog(server.address().port, 'transport = tcp', 'protocol = rfc5424')
  const [first] = await once(server, 'connection')
  first.destroy()
  const [second] = await once(server, 'connection')
  expect(() => output.write('x'.repeat(2 ** 20), 'info')).toThrow('full')
  output.write('é\n', 'info')
  const [, length, message] = /^(\d+) (<30>1 .* - - é)$/.exec(String(await once(second, 'data')))
  expect(output.isDelivering).toBe(true)
  expect(Buffer.byteLength(message)).toBe(Number(length))
})

test('lines also go to the console while syslog has no connection', () => {
  const tls = ['syslog.transport = tls', 'syslog.ssl_options.cacertfile = /missing/ca.pem']
  const { log, lines } = open('console = false', 'syslog = true', ...tls)
  log.info('one')
  expect(lines).toEqual([expect.stringContaining('log output failed'), 'one\n'])
})

test.each([
  ['use_colors = on', '\u001b[33mone\u001b[0m\n'],
  ['use_colors = off', 'one\n'],
  ['color_esc_seqs.warning = \\033[35m', '\u001b[35mone\u001b[0m\n'],
])('log.console.%s affects only the console', async (key, expected) => {
  const { log, lines, control, files } = open(`console.${key}`, 'console.formatter.plaintext.format = $msg')
  log.warn('one')
  expect(lines).toEqual([expected])
  await expect.poll(files, WAIT).toEqual({ a: 'one\n' })
  expect(control.recent.last(1)).toEqual(['one'])
})
