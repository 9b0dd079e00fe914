/** The current location, parsed from the URL fragment. */
import { signal } from '@preact/signals'
import { type Address, hashOf, parseAddress } from '../text/address.ts'

export const address = signal<Address>(parseAddress(location.hash))

addEventListener('hashchange', () => {
  address.value = parseAddress(location.hash)
})

export function go(hash: string): void {
  location.hash = hash
  address.value = parseAddress(hash) // The hashchange event is asynchronous.
}

/** Returns a test of whether the page that is shown now is still shown. Of the query, only `parameters` count. */
export function watchPage(...parameters: readonly string[]): () => boolean {
  const page = (): string => {
    const { path, query } = parseAddress(location.hash)
    return JSON.stringify([path, parameters.map((name) => query[name])])
  }
  const began = page()
  return () => page() === began
}

/** Updates query parameters; undefined removes one. `isStep` adds a history entry. */
export function changeQuery(changes: Readonly<Record<string, string | undefined>>, isStep = false): void {
  const { path, query } = address.value
  const hash = hashOf(path, { ...query, ...changes })
  if (isStep) go(hash)
  else {
    history.replaceState(null, '', hash)
    address.value = parseAddress(hash)
  }
}
