import { chmodSync, linkSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { readOrCreateCookie, useCookie } from './cookie.ts'

vi.mock('node:fs', async (original) => {
  const real = await original<typeof import('node:fs')>()
  return { ...real, linkSync: vi.fn(real.linkSync) }
})

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'cookie-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

function written(content: string, mode: number): string {
  const file = join(folder, 'cookie')
  writeFileSync(file, content)
  chmodSync(file, mode)
  return file
}

test('an absent cookie is made: 20 capitals, for the owner only, and found again', () => {
  const file = join(folder, 'home', '.erlang.cookie')
  const made = readOrCreateCookie(file)
  expect(made.ok && made.value.toString()).toMatch(/^[A-Z]{20}$/)
  expect(statSync(file).mode & 0o777).toBe(0o400)
  expect(readOrCreateCookie(file)).toEqual(made)
})

function refuseLink(): never {
  throw Object.assign(new Error('operation not permitted'), { code: 'EPERM' })
}

test('without hard links, the cookie is written directly, for the owner only', () => {
  const link = vi.mocked(linkSync).mockClear().mockImplementationOnce(refuseLink)
  const file = join(folder, 'cookie')
  const made = readOrCreateCookie(file)

  expect(link).toHaveBeenCalledOnce()
  expect(made.ok && made.value.toString()).toMatch(/^[A-Z]{20}$/)
  expect(statSync(file).mode & 0o777).toBe(0o400)
  expect(readdirSync(folder), 'no temporary file remains').toEqual(['cookie'])
})

test('without hard links, a cookie that another node has just created is used', () => {
  vi.mocked(linkSync).mockImplementationOnce(() => {
    written('OTHER', 0o600)
    refuseLink()
  })

  expect(readOrCreateCookie(join(folder, 'cookie'))).toEqual({ ok: true, value: Buffer.from('OTHER') })
  expect(readdirSync(folder), 'no temporary file remains').toEqual(['cookie'])
})

test('two new cookies differ', () => {
  readOrCreateCookie(join(folder, 'a'))
  readOrCreateCookie(join(folder, 'b'))
  expect(readFileSync(join(folder, 'a'), 'utf8')).not.toBe(readFileSync(join(folder, 'b'), 'utf8'))
})

test.each([0o400, 0o600])('mode %o is fine, and white space around does not count', (mode) => {
  const read = readOrCreateCookie(written('SECRET\n', mode))
  expect(read.ok && read.value.toString()).toBe('SECRET')
})

test.each([0o640, 0o604, 0o644, 0o660])('mode %o is refused', (mode) => {
  const file = written('SECRET', mode)
  expect(readOrCreateCookie(file)).toEqual({ ok: false, error: `Cookie file ${file} must be accessible by owner only` })
})

test.each([
  ['', /is empty/],
  [' \n', /is empty/],
  ['x'.repeat(256), /is too long: 256 bytes, at most 255/],
  ['two\nlines', /line break inside/],
])('content %j is refused', (content, text) => {
  const read = readOrCreateCookie(written(content, 0o600))
  expect(!read.ok && read.error).toMatch(text)
})

test('a place that cannot be written says so', () => {
  const file = written('SECRET', 0o600)
  const read = readOrCreateCookie(join(file, 'below', '.erlang.cookie'))
  expect(!read.ok && read.error).toMatch(/cannot be (written|read)/)
})

test('a cookie that is given is written for ctl where there is none, and counts where there is another', () => {
  const told: string[] = []
  const file = join(folder, '.erlang.cookie')
  const use = (cookie: string, isFileNamed = false) =>
    useCookie({ cookie, file, isFileNamed }, (reason) => told.push(reason))
  expect(use('SHARED')).toEqual({ ok: true, value: Buffer.from('SHARED') })
  expect(readOrCreateCookie(file)).toEqual(use('SHARED'))
  expect(told).toEqual([])
  expect(use('OTHER')).toEqual({ ok: true, value: Buffer.from('OTHER') })
  expect(told).toEqual([`Cookie file ${file} contains a different cookie`])
  expect(use('OTHER', true)).toEqual(use('SHARED'))
  expect(use('two\nlines')).toEqual({ ok: false, error: 'RABBITMQ_ERLANG_COOKIE has a line break inside the cookie' })
})

test('a cookie may consist of several words, in the environment and in the file', () => {
  const [cookie, file] = ['our shared secret', join(folder, '.erlang.cookie')]
  const accepted = { ok: true, value: Buffer.from(cookie) }
  expect(useCookie({ cookie, file, isFileNamed: false }, expect.unreachable)).toEqual(accepted)
  expect(readOrCreateCookie(file)).toEqual(accepted)
})

test('a cookie that is given needs no file', () => {
  const told: string[] = []
  const file = join(written('x', 0o600), 'below', '.erlang.cookie')
  expect(useCookie({ cookie: 'SHARED', file, isFileNamed: false }, (reason) => told.push(reason)).ok).toBe(true)
  expect(told[0]).toMatch(/cannot be (written|read)/)
})
