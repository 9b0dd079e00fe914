/** Previews a definitions import, object by object. */
import type { DefinitionComparison } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Name } from '../../parts/name.tsx'
import { Loading, Notice } from '../../parts/notice.tsx'
import { apiPath } from '../../state/api.ts'
import { usePreview } from '../../state/preview.ts'
import { countText } from '../../text/amounts.ts'
import { exactText } from '../../text/exact-json.ts'

type Outcome = 'refuse' | 'change' | 'keep' | 'create'

const OUTCOMES: readonly (readonly [Outcome, string])[] = [
  ['refuse', 'will be refused'],
  ['change', 'will be changed'],
  ['keep', 'exist with other properties and will not be changed'],
  ['create', 'will be created'],
]
const SHOWN_MAX = 100

/** Needs a new `key` for each file: two files look alike to `usePreview`. */
export function Comparison({ vhost, file }: { readonly vhost: string; readonly file: Blob }): JSX.Element {
  const path = vhost === '' ? 'api/definitions-compare' : apiPath('definitions-compare', vhost)
  const { value, error } = usePreview<DefinitionComparison>(path, file)
  if (error !== undefined) return <Notice tone="bad" title={error.message} />
  if (value === undefined) return <Loading />
  return (
    <section class="preview" aria-label="Import preview">
      {value.warnings.map((warning) => (
        <Notice key={warning} tone="fair" title={warning} />
      ))}
      {OUTCOMES.filter(([outcome]) => value.totals[outcome] > 0).map(([outcome, text]) => (
        <details key={outcome} open={outcome === 'refuse'}>
          <summary>
            <b>{countText(value.totals[outcome])}</b> {text}
          </summary>
          <ul>
            {value[outcome].slice(0, SHOWN_MAX).map((one) => (
              <li key={`${one.section} ${one.name}`}>
                <span class="quiet">{one.section.replaceAll('_', ' ')}</span> <Name text={one.name} />
                {one.reason === undefined ? null : `: ${one.reason}`}
                {one.before === undefined || one.after === undefined ? null : (
                  <small class="quiet">
                    <Name text={`${exactText(one.before)} → ${exactText(one.after)}`} />
                  </small>
                )}
              </li>
            ))}
          </ul>
        </details>
      ))}
      <p class="quiet">{countText(value.totals.same)} are unchanged.</p>
    </section>
  )
}
