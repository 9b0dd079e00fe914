/** Suggests objects with a name similar to one that was not found. */
import type { FoundObject } from '@warren/operations/types'
import type { JSX } from 'preact'
import { withQuery } from '../state/api.ts'
import { useLive } from '../state/live.ts'
import { placeOf, wordOf } from '../text/similar-names.ts'
import { ObjectLink } from './name.tsx'

const SHOWN_MAX = 6

export function Similar({ name }: { readonly name: string }): JSX.Element | null {
  const found = useLive<readonly FoundObject[]>(withQuery('api/search', { q: wordOf(name) }), false).value ?? []
  if (found.length === 0) return null
  return (
    <ul class="names">
      {found.slice(0, SHOWN_MAX).map((object) => (
        <li key={`${object.kind} ${object.vhost} ${object.name}`}>
          <ObjectLink to={placeOf(object)} name={object.name} /> <span class="quiet">{object.kind}</span>
        </li>
      ))}
    </ul>
  )
}
