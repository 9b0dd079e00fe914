import { expect, test } from 'vitest'
import { writeFlat } from './list-writer.ts'

const FACTS = { pid: 7, memory: { heap: 1 }, listeners: [{ port: 5672 }] }

test('facts are a table where a format has nothing else', () => {
  const written: string[] = []
  writeFlat(FACTS, 'csv', (text) => written.push(text))
  expect(written.join('')).toBe('"pid","memory.heap","listeners.0.port"\n"7","1","5672"\n')
  writeFlat(FACTS, 'pretty_table', (text) => written.push(text))
  expect(written.join('')).toContain('│ memory.heap      │ 1     │\n')
})
