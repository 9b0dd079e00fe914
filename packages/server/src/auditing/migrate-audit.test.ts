import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SILENT_LOG } from '@warren/kernel'
import { expect, onTestFinished, test, vi } from 'vitest'
import { AuditLog } from './audit-log.ts'

test('the audit log omits the address of ctl migrate, also when the step was forgotten', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'warren-audit-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  const audit = new AuditLog(directory, 'rabbit@a', SILENT_LOG)
  const address = 'http://mover:secret@old'
  for (const given of [['start', address], [address], [address, 'start']])
    audit.command({ request: { command: 'migrate', arguments: given, options: {} }, client: 'ctl', problem: undefined })
  await vi.waitFor(() => {
    const lines = readdirSync(directory).flatMap((name) =>
      readFileSync(join(directory, name), 'utf8').trim().split('\n'),
    )
    expect(lines.map((line) => Object(JSON.parse(line))['arguments'])).toEqual([['start'], ['...'], ['...']])
  }, 20_000)
})
