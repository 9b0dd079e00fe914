import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { LocalNode } from '../nodes/index.ts'
import { logViolations } from './partition-rounds.ts'

test.each([
  ['this node was declared down', 0],
  ['salvage: a message from the losing side of a partition is damaged on disk and lost', 1],
  ['changes from the losing side of a partition not merged: their file cannot be read', 1],
])('the error "%s" counts as %i violations', (text, count) => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-log-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const logFile = join(folder, 'node.log')
  writeFileSync(logFile, `${JSON.stringify({ level: 'error', text })}\n`)
  expect(logViolations({ nodes: [{ name: 'a', logFile } as LocalNode] })).toHaveLength(count)
})
