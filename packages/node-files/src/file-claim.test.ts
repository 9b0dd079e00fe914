import { mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { claimFile } from './file-claim.ts'

vi.mock('node:fs/promises', async (original) => {
  const real = await original()
  return { ...real, link: () => failure('EPERM'), readFile: vi.fn(real.readFile), rename: vi.fn(real.rename) }
})

function failure(code) {
  return Promise.reject(Object.assign(new Error(code), { code }))
}

async function temporaryPath() {
  const directory = await mkdtemp(join(tmpdir(), 'claim-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  return { directory, path: join(directory, 'lock') }
}

test.each([
  ['a free file', undefined],
  ['a stale file', 'stale'],
])('without hard links, exactly one of several claimants gets %s', async (_, stale) => {
  const { directory, path } = await temporaryPath()
  if (stale !== undefined) await writeFile(path, stale)
  const tokens = ['a', 'b', 'c', 'd', 'e', 'f']
  const isHeld = async (text) => text !== 'stale'

  const claims = await Promise.all(tokens.map((token) => claimFile({ path, token, text: token, isHeld })))

  const winner = await readFile(path, 'utf8')
  expect(tokens).toContain(winner)
  expect(claims).toEqual(
    tokens.map((token) => (token === winner ? { kind: 'claimed' } : { kind: 'held', text: winner })),
  )
  expect(await readdir(directory)).toEqual(['lock'])
})

const claim = (path) => claimFile({ path, token: 'a', text: 'a', isHeld: async (text) => text !== '' })

test('the claim of another host stays while reads report that it does not exist', async () => {
  const { path } = await temporaryPath()
  await writeFile(path, 'other')
  for (let read = 0; read < 3; read += 1) readFile.mockImplementationOnce(() => failure('ENOENT'))
  expect(await claim(path)).toEqual({ kind: 'held', text: 'other' })
})

test('an empty file is an incomplete claim at first, and is then judged like any other', async () => {
  const { path } = await temporaryPath()
  await writeFile(path, '')
  readFile.mockResolvedValueOnce('').mockResolvedValueOnce('other')
  expect(await claim(path)).toEqual({ kind: 'held', text: 'other' })
  expect(await claim(path)).toEqual({ kind: 'claimed' })
}, 30_000)

test('a claim whose rename fails leaves no file', async () => {
  const { directory, path } = await temporaryPath()
  rename.mockImplementationOnce(() => failure('ENOSPC'))
  await expect(claim(path)).rejects.toThrow('ENOSPC')
  expect(await readdir(directory)).toEqual([])
})
