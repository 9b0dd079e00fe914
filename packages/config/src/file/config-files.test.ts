import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ADVANCED, config, MAIN, problems } from '../../test-support/config-fixture.ts'
import { decodeConfigText, FILE_BYTES_MAX, FILES } from './file-system.ts'

const DENIED = new Error('EACCES: permission denied')

test.each([
  MAIN,
  ADVANCED,
  '/etc/rabbitmq/conf.d',
  '/etc/rabbitmq/conf.d/10-tls.conf',
  '/etc/rabbitmq/rabbitmq-env.conf',
  '/etc/rabbitmq/enabled_plugins',
])('%s refuses the start if it exists and cannot be read', (path) => {
  const files = { [MAIN]: '', [path]: DENIED }
  const expected = [`${path}: cannot be read: EACCES: permission denied`]
  expect(problems({ files })).toEqual(expected)
  expect(problems({ files, argv: [], environment: { RABBITMQ_CONFIG_FILE: '/etc/rabbitmq/rabbitmq' } })).toEqual(
    expected,
  )
})

test('files that include each other many times end at the limit', () => {
  const files = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`/c/${at}.conf`, 'include /c/*.conf']))
  expect(problems({ files: { ...files, [MAIN]: 'include /c/*.conf' } })).toEqual([
    expect.stringContaining('too many includes'),
  ])
})

test('a value cannot grow without bound through references', () => {
  const lines = `default_user = ${'x'.repeat(10_000)}\ncluster_name = ${'$(default_user)'.repeat(10)}`
  expect(problems(lines)).toEqual([expect.stringContaining('expands to more than 65536 characters')])
})

test('a file beyond the size limit is refused', () => {
  const directory = mkdtempSync(join(tmpdir(), 'warren-config-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const file = join(directory, 'rabbitmq.conf')
  writeFileSync(file, '#'.repeat(FILE_BYTES_MAX))
  expect(FILES.readFile(file).ok).toBe(true)
  writeFileSync(file, '#', { flag: 'a' })
  expect(FILES.readFile(file)).toEqual({ ok: false, error: 'the file is larger than 1048576 bytes' })
})

test('UTF-16 and a byte order mark are read; Latin-1 only in comments, or where an Erlang file declares it', () => {
  const text = 'cluster_name = Köln'
  for (const bytes of [
    Buffer.from(`\uFEFF${text}`),
    Buffer.from(`\uFEFF${text}`, 'utf16le'),
    Buffer.from(text, 'utf16le').swap16(),
  ])
    expect(decodeConfigText(bytes)).toEqual({ ok: true, value: text })
  const latin1 = (lines: string) => decodeConfigText(Buffer.from(lines, 'latin1'))
  expect(latin1(`# für\n${text}`)).toEqual({ ok: false, error: 'line 2 is not valid UTF-8: save the file as UTF-8' })
  expect(latin1('heartbeat = 5 # fünf')).toEqual({ ok: true, value: 'heartbeat = 5 # f\uFFFDnf' })
  expect(latin1('%% coding: latin-1\n"ö".')).toEqual({ ok: true, value: '%% coding: latin-1\n"ö".' })
  expect(config('heartbeat = 5 # f\uFFFDnf').heartbeatSeconds).toBe(5)
  expect(problems("default_pass = '#\uFFFD'")).toEqual([expect.stringContaining('the value is not valid UTF-8')])
})

test('a malformed line does not reveal its value', () => {
  expect(problems("default_pass hush\ndefault_pass: hush\ndefault_pass = 'a'hush").join()).not.toContain('hush')
})

test('a RABBITMQ_CONFIG_FILE that names a directory refuses the start, unless the name with an extension is a file', () => {
  const files = { '/etc/r': new Error('EISDIR: illegal operation on a directory'), '/etc/r/other.conf': '' }
  const environment = { RABBITMQ_CONFIG_FILE: '/etc/r' }
  expect(problems({ files, environment })).toEqual([expect.stringContaining('/etc/r: cannot be read: EISDIR')])
  expect(config({ files: { ...files, '/etc/r.conf': 'heartbeat = 5' }, environment }).heartbeatSeconds).toBe(5)
})
