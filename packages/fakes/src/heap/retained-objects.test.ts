import { expect, test } from 'vitest'
import { areCollected, findRetained } from './retained-objects.ts'

class Entry {}

class Cache {
  readonly #entries: Entry[] = []

  add(): WeakRef<Entry> {
    this.#entries.push(new Entry())
    return new WeakRef(this.#entries.at(-1))
  }

  clear(): void {
    this.#entries.length = 0
  }
}

test('an object is collected once its last reference is gone', async () => {
  const cache = new Cache()
  const entry = cache.add()
  expect(await areCollected([entry])).toBe(false)
  cache.clear()
  expect(await areCollected([entry])).toBe(true)
})

test('only a strong reference from a root counts, and the path names it', async () => {
  const [cache, other] = [new Cache(), new Cache()]
  const paths = await findRetained([cache, new WeakRef(other)], [cache.add(), other.add()], () => false)
  expect(paths).toEqual(['Cache.#entries > Array.0 > Entry'])
})

test('a reference from an instance of an ignored file does not count', async () => {
  const cache = new Cache()
  expect(await findRetained([{ cache }], [cache.add()], (file) => file.includes('retained-objects.test'))).toEqual([])
})
