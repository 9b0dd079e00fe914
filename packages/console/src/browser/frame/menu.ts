/** The navigation menu, filtered by the user's tags. */
import type { IconName } from '../parts/icon.tsx'
import { isAdministrator, isMonitor } from '../state/session.ts'

interface MenuEntry {
  readonly to: string
  readonly title: string
  readonly icon: IconName
  readonly isAllowed?: () => boolean
  /** Further words by which the search finds the page. */
  readonly keywords?: string
  /** Other pages for which this entry is highlighted. */
  readonly also?: readonly string[]
}

const MENU: readonly (readonly MenuEntry[])[] = [
  [
    { to: '', title: 'Overview', icon: 'overview' },
    { to: 'queues', title: 'Queues', icon: 'queues' },
    { to: 'streams', title: 'Streams', icon: 'streams' },
    { to: 'exchanges', title: 'Exchanges', icon: 'exchanges' },
    { to: 'connections', title: 'Connections', icon: 'connections', also: ['applications'] },
    { to: 'channels', title: 'Channels', icon: 'channels' },
    { to: 'consumers', title: 'Consumers', icon: 'consumers' },
    { to: 'mqtt', title: 'MQTT', icon: 'mqtt', also: ['mqtt-retained'] },
    {
      to: 'refusals',
      title: 'Nacks and drops',
      icon: 'warning',
      keywords: 'disconnects refusals rejected',
      also: ['find-message'],
    },
    {
      to: 'cluster',
      title: 'Cluster',
      icon: 'cluster',
      also: ['nodes', 'cluster-name'],
      isAllowed: () => isMonitor.value,
    },
  ],
  [
    { to: 'policies', title: 'Policies', icon: 'policies' },
    { to: 'changes', title: 'History', icon: 'history', keywords: 'changes audit deleted purged who' },
    { to: 'jobs', title: 'Jobs', icon: 'jobs' },
    {
      to: 'shovels',
      title: 'Shovels',
      icon: 'shovels',
      also: ['dynamic-shovels', 'federation', 'federation-upstreams', 'migration'],
      isAllowed: () => isMonitor.value,
    },
    { to: 'vhosts', title: 'Virtual hosts', icon: 'vhosts', also: ['limits'] },
    {
      to: 'users',
      title: 'Users',
      icon: 'users',
      isAllowed: () => isAdministrator.value,
      also: ['permissions', 'rights'],
    },
    { to: 'definitions', title: 'Definitions', icon: 'definitions', isAllowed: () => isAdministrator.value },
    { to: 'feature-flags', title: 'Feature flags', icon: 'flags', isAllowed: () => isAdministrator.value },
  ],
]

export function menu(): readonly (readonly MenuEntry[])[] {
  return MENU.map((group) => group.filter(({ isAllowed }) => isAllowed?.() ?? true)).filter((group) => group.length > 0)
}
