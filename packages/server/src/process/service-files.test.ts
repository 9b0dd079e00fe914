import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { ServiceFiles } from './service-files.ts'

const CREDENTIALS = '/run/credentials/checked.service'
const folder = mkdtempSync(join(tmpdir(), 'service-files-'))
mkdirSync(join(folder, 'tls'))
writeFileSync(join(folder, 'tls/key.pem'), 'key')
afterAll(() => rmSync(folder, { recursive: true }))

function filesOf({ bindMounts = [], credentials = [] }) {
  const once = vi.spyOn(process, 'once').mockReturnValue(process)
  const environment = { CREDENTIALS_DIRECTORY: CREDENTIALS }
  const files = new ServiceFiles({ bindMounts, credentials, environment, user: userInfo().username })
  const [, removeCopies] = once.mock.calls.find(([event]) => event === 'exit') ?? []
  once.mockRestore()
  onTestFinished(() => removeCopies?.())
  return files
}

test.runIf(process.platform === 'linux')('a path below a bind mount leads to its source', () => {
  const files = filesOf({ bindMounts: [{ source: folder, target: '/run/secrets' }] })
  const config = files.translate({ listeners: [{ keyFile: '/run/secrets/tls/key.pem' }], other: '/run/secrets-2/a' })
  expect(readFileSync(config.listeners[0].keyFile, 'utf8')).toBe('key')
  expect(config.other).toBe('/run/secrets-2/a')
  expect(files.shown(`${config.listeners[0].keyFile} is invalid`)).toBe('/run/secrets/tls/key.pem is invalid')
})

test('credentials come from a file, a directory or the unit, and only their user can read them', () => {
  const files = filesOf({
    credentials: [
      { kind: 'set', id: 'password', value: 'a\\nb' },
      { kind: 'load', id: 'password', value: join(folder, 'missing') },
      { kind: 'load', id: 'key', value: join(folder, 'tls/key.pem') },
      { kind: 'load', id: 'all', value: folder },
    ],
  })
  const copies = files.ownPath(CREDENTIALS)
  const contents = readdirSync(copies).map((name) => [name, readFileSync(join(copies, name), 'utf8')])
  expect(Object.fromEntries(contents)).toEqual({ password: 'a\nb', key: 'key', 'all_tls_key.pem': 'key' })
  expect(statSync(copies).mode & 0o777).toBe(0o700)
  expect(files.problems).toEqual([])
})

test('a missing source is a problem, unless it is optional', () => {
  const source = join(folder, 'missing')
  const { problems } = filesOf({
    bindMounts: [
      { source, target: '/required' },
      { source, target: '/optional', isOptional: true },
    ],
    credentials: [{ kind: 'load', id: 'key', value: source }],
  })
  expect(problems).toEqual([expect.stringContaining('mounted at /required'), expect.stringContaining('credential key')])
})
