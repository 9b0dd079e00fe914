/** Previews the queues and exchanges that permission patterns match. */
import type { JSX } from 'preact'
import { Name } from '../../../parts/name.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { usePreview } from '../../../state/preview.ts'
import { countText } from '../../../text/amounts.ts'

interface Matched {
  readonly queues: readonly string[]
  readonly exchanges: readonly string[]
  readonly total: number
}

type Action = 'configure' | 'write' | 'read'
const TITLES: Readonly<Record<Action, string>> = {
  configure: 'Configure',
  write: 'Write',
  read: 'Read',
}
const SHOWN_MAX = 12

interface MatchesProps {
  readonly vhost: string
  readonly patterns: Readonly<Record<Action, string>>
}

export function Matches({ vhost, patterns }: MatchesProps): JSX.Element | null {
  const { value, error } = usePreview<Readonly<Record<Action, Matched>>>('api/permission-preview', {
    vhost,
    ...patterns,
  })
  if (error !== undefined && error.status === 400) return <Notice tone="fair" title={error.message} />
  if (value === undefined) return null
  return (
    <section class="preview" aria-label="Permission preview" aria-live="polite">
      <h3>Matching queues and exchanges</h3>
      <ul>
        {(['configure', 'write', 'read'] as const).map((action) => {
          const { queues, exchanges, total } = value[action]
          const names = [...queues, ...exchanges.filter((name) => name !== '')].slice(0, SHOWN_MAX)
          return (
            <li key={action}>
              {TITLES[action]} <b>{countText(total)}</b>{' '}
              <small class="quiet">
                <Name text={names.join(', ') + (total > names.length ? ' …' : '')} />
              </small>
            </li>
          )
        })}
      </ul>
    </section>
  )
}
