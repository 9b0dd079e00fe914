import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { TopicTree } from './topic-tree.ts'

const LEVELS = ['a', 'a', 'a', 'ab', '', '$s', 'a.b', '*']
const topic = fc.array(fc.constantFrom(...LEVELS), { minLength: 1, maxLength: 5 }).map((levels) => levels.join('/'))
const filter = fc
  .tuple(fc.array(fc.constantFrom(...LEVELS, '+', '+'), { maxLength: 5 }), fc.boolean())
  .map(([levels, isOpen]) => [...levels, ...(isOpen || levels.length === 0 ? ['#'] : [])].join('/'))

function matches(filter: string, topic: string): boolean {
  if (topic.startsWith('$') && /^[+#]/.test(filter)) return false
  const [wanted, levels] = [filter.split('/'), topic.split('/')]
  const isOpen = wanted.at(-1) === '#'
  if (isOpen) wanted.pop()
  const hasLength = isOpen ? levels.length >= wanted.length : levels.length === wanted.length
  return hasLength && wanted.every((level, i) => level === '+' || level === levels[i])
}

function treeOf(added: readonly string[], deleted: readonly string[]) {
  const tree = new TopicTree<string>()
  for (const path of added) tree.set(path, path)
  for (const path of deleted) tree.delete(path)
  return { tree, left: [...new Set(added)].filter((path) => !deleted.includes(path)).sort() }
}

test('a topic finds exactly the stored filters that match it', async () => {
  await fc.assert(
    fc.property(fc.array(filter, { maxLength: 30 }), fc.array(filter), topic, (added, deleted, wanted) => {
      const { tree, left } = treeOf(added, deleted)
      expect(tree.matchingTopic(wanted).sort()).toEqual(left.filter((each) => matches(each, wanted)))
    }),
  )
})

test('a filter finds exactly the stored topics that it matches', async () => {
  await fc.assert(
    fc.property(fc.array(topic, { maxLength: 30 }), fc.array(topic), filter, (added, deleted, wanted) => {
      const { tree, left } = treeOf(added, deleted)
      expect(tree.matchingFilter(wanted).sort()).toEqual(left.filter((each) => matches(wanted, each)))
    }),
  )
})

test('entries are found after any additions and deletions, also if one is the prefix of another', async () => {
  const path = fc.array(fc.constantFrom('a', 'ab', ''), { minLength: 1, maxLength: 4 }).map((each) => each.join('/'))
  await fc.assert(
    fc.property(fc.array(fc.tuple(path, fc.boolean()), { size: 'max', maxLength: 30 }), (changes) => {
      const [tree, model] = [new TopicTree<string>(), new Set<string>()]
      for (const [each, isAdded] of changes) {
        if (isAdded) tree.set(each, each)
        else tree.delete(each)
        model[isAdded ? 'add' : 'delete'](each)
        expect(tree.values().sort()).toEqual([...model].sort())
      }
      for (const [each] of changes) {
        expect(tree.get(each)).toBe(model.has(each) ? each : undefined)
        expect(tree.matchingTopic(each)).toEqual(model.has(each) ? [each] : [])
        expect(tree.matchingFilter(`${each}/#`).sort()).toEqual(
          [...model].filter((one) => matches(`${each}/#`, one)).sort(),
        )
      }
    }),
  )
})

function treeWith(paths: readonly string[]): TopicTree<string> {
  const filled = new TopicTree<string>()
  for (const path of paths) filled.set(path, path)
  return filled
}

test.each([
  [['+'], '+', ['+']],
  [['#'], '#', ['#']],
  [['$a/+', '$a/c'], '$a/b', ['$a/+']],
])('of the filters %j, the topic %s matches %j once', (paths, text, found) => {
  expect(treeWith(paths).matchingTopic(text)).toEqual(found)
})

test.each([
  [['a/'], 'a', []],
  [['a', 'a/'], 'a/', ['a/']],
  [['a/b', 'a/c'], 'a', []],
  [['a', 'a/$b'], 'a/+', ['a/$b']],
])('of the topics %j, the filter %s matches %j', (paths, text, found) => {
  expect(treeWith(paths).matchingFilter(text)).toEqual(found)
})
