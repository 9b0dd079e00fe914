import { expect, test } from 'vitest'
import { forgottenPageOf, forgottenRemoval, isForgotten, mergeForgotten, withForgotten } from './forgotten-names.ts'

const namesOf = (prefix: string, count: number) => Array.from({ length: count }, (_, number) => prefix + number)
/** Puts all names into one page, whichever they belong to. */
const has = (page: string | undefined) => (name: string) => isForgotten(name, () => page)

test('the place of a name is the same in every release', () => {
  expect(forgottenPageOf('billing')).toBe('amq.forgotten.55')
  expect(withForgotten(undefined, ['billing'])).toBe('8b5eJrlcQ')
})

test('FORGOTTEN-1: a full page shortens its digests, and still finds every name', () => {
  const names = namesOf('old', 4_096)
  const full = withForgotten(undefined, names.slice(0, 2_048))
  expect(full[0], 'whole digests').toBe('8')

  const page = withForgotten(full, names.slice(2_048))

  expect(page.length).toBeLessThanOrEqual(16_385)
  expect(names.filter((_, number) => number % 40 === 0).every(has(page))).toBe(true)
  expect(namesOf('new', 100).filter(has(page))).toEqual([])
})

test('a name is removed alone, and an empty page is deleted', () => {
  const [{ value: page }] = forgottenRemoval('a', () => withForgotten(undefined, ['a', 'b']))

  expect(['a', 'b'].filter(has(page))).toEqual(['b'])
  expect(forgottenRemoval('b', () => page)).toEqual([{ kind: 'state', name: forgottenPageOf('b'), value: undefined }])
})

test('FORGOTTEN-2: a shortened digest is not removed', () => {
  const page = withForgotten(undefined, namesOf('old', 2_049))

  expect(forgottenRemoval('old1', () => page)).toEqual([])
})

test('merged pages have the names of both, whatever the lengths of their digests', () => {
  const page = mergeForgotten(withForgotten(undefined, ['a']), withForgotten(undefined, namesOf('old', 2_049)))

  expect(['a', 'b', 'old7'].filter(has(page))).toEqual(['a', 'old7'])
})

test.each(['', '0abc', '9abcdefghi', 'text', '8abc'])('the malformed page "%s" counts as empty', (page) => {
  expect(withForgotten(page, ['a'])).toBe(withForgotten(undefined, ['a']))
})
