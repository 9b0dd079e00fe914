import { expect, test } from 'vitest'
import { cyclicEdges, fileCycles, importsAgainst } from './folder-cycles.ts'

function cycles(...imports: (readonly [string, string])[]): string[] {
  return cyclicEdges(imports.map(([from, to]) => ({ from, to }))).map(({ from, to }) => `${from} -> ${to}`)
}

test('imports inside a folder and imports in one direction form no cycle', () => {
  expect(cycles(['a/1', 'a/2'], ['a/2', 'a/1'], ['a/1', 'b/1'], ['main', 'a/1'], ['main', 'b/1'])).toEqual([])
})

test('only the edges on a cycle are reported, however long it is', () => {
  const found = cycles(['a/1', 'b/1'], ['b/2', 'c/1'], ['c/2', 'a/2'], ['c/1', 'd/1'])
  expect(found).toEqual(['a/ -> b/', 'b/ -> c/', 'c/ -> a/'])
})

test('a folder and its subfolder can form a cycle', () => {
  expect(cycles(['a/1', 'a/b/1'], ['a/b/2', 'a/2'])).toEqual(['a/* -> a/b/', 'a/b/ -> a/*'])
})

test('a subfolder counts as part of its parent in a cycle with another folder', () => {
  expect(cycles(['a/x/1', 'b/1'], ['b/1', 'a/y/1'])).toEqual(['a/ -> b/', 'b/ -> a/'])
})

const importsOf = (...pairs) => pairs.map((pair) => ({ from: pair.split(' ')[0], to: pair.split(' ')[1] }))

test('files that import each other form a cycle, without the files that only lead to it', () => {
  expect(fileCycles(importsOf('a b', 'b c', 'c d', 'd b', 'd b'))).toEqual([['b', 'c', 'd']])
})

test('two paths to one file are no cycle', () => {
  expect(fileCycles(importsOf('a b', 'a c', 'b d', 'c d'))).toEqual([])
})

test('an ordered folder imports only from itself, from earlier folders and from outside', () => {
  const allowed = importsOf('q/b/1 q/a/x/1', 'q/a/1 q/a/2', 'q/a/1 other/1', 'other/1 q/b/1')
  const refused = importsOf('q/a/1 q/b/1', 'q/b/1 q/loose.ts', 'q/new/1 q/a/1')
  expect(importsAgainst(['a', 'b'], 'q/', [...allowed, ...refused])).toEqual(refused)
})
