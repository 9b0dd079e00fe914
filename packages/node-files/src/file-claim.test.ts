import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { claimFile } from './file-claim.ts'

vi.mock('node:fs/promises', async (original) => ({
  ...(await original()),
  link: () => Promise.reject(Object.assign(new Error('operation not permitted'), { code: 'EPERM' })),
}))

test.each([
  ['a free file', undefined],
  ['a stale file', 'stale'],
])('without hard links, exactly one of several claimants gets %s', async (_, stale) => {
  const directory = await mkdtemp(join(tmpdir(), 'claim-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const path = join(directory, 'lock')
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
