import { expect, test } from 'vitest'
import { acceptsGzip } from './reply.ts'

test.each(['gzip', 'deflate, GZIP', 'br;q=1.0, gzip; q=0.5', '*'])('%j allows gzip', (header) => {
  expect(acceptsGzip(header)).toBe(true)
})

test.each([undefined, 'identity', 'gzip;q=0', 'gzip; q=0.000, *', '*;q=0', 'not-gzip'])('%j does not', (header) => {
  expect(acceptsGzip(header)).toBe(false)
})
