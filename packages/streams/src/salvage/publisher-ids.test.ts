import { expect, test } from 'vitest'
import { chunkOf, idsOf } from '../../test-support/stream-fakes.ts'
import { idRun, idRunsEntry, publisherIdsOf } from './publisher-ids.ts'

test('a run without gaps stores only its first id', () => {
  expect(idRun('p', 4, idsOf(5, 6, 7))).toEqual(['p', 4, 3, idsOf(5).toString('base64')])
})

test('neither another state nor an offset of the same name hides the ids of a chunk', () => {
  const ids = idRunsEntry([idRun('p', 4, idsOf(5))])
  const chunk = chunkOf(
    4,
    ['x'],
    [ids, { kind: 'state', name: 'other', value: '[]' }, { kind: 'offset', name: ids.name, value: 1n }],
  )
  expect([...publisherIdsOf(chunk, 0)]).toEqual([[4, { publisher: 'p', id: 5n }]])
})
