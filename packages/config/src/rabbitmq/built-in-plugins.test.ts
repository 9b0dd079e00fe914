import {
  chmodSync,
  linkSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { changePluginsFile } from './built-in-plugins.ts'

test('enabled_plugins is replaced as a whole, and keeps its mode and a symbolic link to it', () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-plugins-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [file, link, before] = ['target', 'enabled_plugins', 'old'].map((name) => join(folder, name))
  writeFileSync(file, '[rabbitmq_stomp].\n')
  chmodSync(file, 0o664)
  symlinkSync(file, link)
  linkSync(file, before)

  expect(changePluginsFile(link, ['rabbitmq_mqtt'], [])).toEqual({ ok: true, value: ['rabbitmq_mqtt'] })
  expect(readFileSync(file, 'utf8')).toBe('[rabbitmq_stomp,rabbitmq_mqtt].\n')
  // The old file was never written to, so no crash can leave it truncated.
  expect(readFileSync(before, 'utf8')).toBe('[rabbitmq_stomp].\n')
  expect(statSync(file).mode & 0o777).toBe(0o664)
  expect(readdirSync(folder)).toHaveLength(3)
})
