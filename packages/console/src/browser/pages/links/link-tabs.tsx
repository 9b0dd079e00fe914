import type { JSX } from 'preact'
import { address } from '../../state/address-bar.ts'
import { isAdministrator, isPolicymaker } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'

interface LinkTab {
  readonly to: string
  readonly title: string
  readonly isAllowed?: () => boolean
}

const TABS: readonly LinkTab[] = [
  { to: 'shovels', title: 'Shovels' },
  { to: 'federation', title: 'Federation' },
  { to: 'federation-upstreams', title: 'Upstreams', isAllowed: () => isPolicymaker.value },
  { to: 'migration', title: 'Migration', isAllowed: () => isAdministrator.value },
]
/** Alternative URLs used by RabbitMQ. */
const SAME: Readonly<Record<string, string>> = { 'dynamic-shovels': 'shovels' }

export function LinkTabs(): JSX.Element {
  const first = address.value.path[0] ?? ''
  const here = SAME[first] ?? first
  return (
    <nav class="tabs" aria-label="Shovels, federation and migration">
      {TABS.filter(({ isAllowed }) => isAllowed?.() ?? true).map(({ to, title }) => (
        <a key={to} href={hashOf([to])} aria-current={to === here ? 'page' : undefined}>
          {title}
        </a>
      ))}
    </nav>
  )
}
