import { readFileSync } from 'node:fs'
import { pemFile } from '@warren/testkit/certificates'
import { expect, test } from 'vitest'
import { decodePem } from './pem-files.ts'

test('a file that is cut off anywhere in its last END line is refused', () => {
  const text = readFileSync(pemFile('ca'), 'utf8').repeat(2).trimEnd()
  expect(decodePem(Buffer.from(text)).ok).toBe(true)
  for (let end = text.lastIndexOf('-----END '); end < text.length; end += 1) {
    expect(decodePem(Buffer.from(text.slice(0, end))).ok, text.slice(end - 20, end)).toBe(false)
  }
})
