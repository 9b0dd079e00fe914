import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { usesStreams } from './uses-streams.ts'

test('a node uses streams if its stream listener is enabled, or if it stores a stream', () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'warren-uses-streams-'))
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }))
  const pluginListeners = [{ plugin: 'rabbitmq_stream', protocol: 'stream', isNamed: false }]
  const config = { dataDirectory, pluginListeners, plugins: [] }
  expect(usesStreams(config)).toBe(false)
  expect(usesStreams({ ...config, plugins: ['rabbitmq_stream'] })).toBe(true)
  mkdirSync(join(dataDirectory, 'streams'))
  expect(usesStreams(config)).toBe(false)
  writeFileSync(join(dataDirectory, 'streams', 'start-index.json'), '')
  expect(usesStreams(config), 'after an interrupted start').toBe(false)
  mkdirSync(join(dataDirectory, 'streams', '17'))
  expect(usesStreams(config)).toBe(true)
})
