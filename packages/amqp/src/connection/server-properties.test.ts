import { expect, test } from 'vitest'
import { startFrame } from './server-properties.ts'

test('connection.start is encoded again for another cluster name, other mechanisms or another broker', () => {
  const texts = { copyright: '', information: '', platform: '', ownProduct: '', ownVersion: '', version: '' }
  const config = { ...texts, product: 'first product' }
  const frame = startFrame(config, 'old name', 'PLAIN')
  expect(startFrame(config, 'old name', 'PLAIN')).toBe(frame)
  expect(startFrame(config, 'new name', 'PLAIN').toString()).toContain('new name')
  expect(startFrame(config, 'new name', 'PLAIN EXTERNAL').toString()).toContain('PLAIN EXTERNAL')
  const other = { ...texts, product: 'second product' }
  expect(startFrame(other, 'new name', 'PLAIN EXTERNAL').toString()).toContain('second product')
})
