/** Maps URLs to pages. The URLs of RabbitMQ's management UI open the equivalent page. */
import type { JSX } from 'preact'
import { Notice } from '../parts/notice.tsx'
import { LimitsPage } from './access/limits/limits-page.tsx'
import { RightsPage } from './access/rights/rights-page.tsx'
import { UserPage } from './access/user-page.tsx'
import { UsersPage } from './access/users-page.tsx'
import { VhostPage } from './access/vhost-page.tsx'
import { VhostsPage } from './access/vhosts-page.tsx'
import { ApplicationsPage } from './clients/applications-page.tsx'
import { ChannelPage, ChannelsPage } from './clients/channels-page.tsx'
import { ConnectionPage } from './clients/connection-page.tsx'
import { ConnectionsPage } from './clients/connections-page.tsx'
import { ConsumersPage } from './clients/consumers-page.tsx'
import { ClusterPage } from './cluster/cluster-page.tsx'
import { DefinitionsPage } from './cluster/definitions-page.tsx'
import { FeatureFlagsPage } from './cluster/feature-flags-page.tsx'
import { NodePage } from './cluster/node-page.tsx'
import { ExchangePage } from './exchanges/exchange-page.tsx'
import { ExchangesPage } from './exchanges/exchanges-page.tsx'
import { FederationPage } from './links/federation-page.tsx'
import { MigrationPage } from './links/migration-page.tsx'
import { ShovelPage } from './links/shovel-page.tsx'
import { ShovelsPage } from './links/shovels-page.tsx'
import { UpstreamsPage } from './links/upstreams-page.tsx'
import { JobsPage } from './messages/moves/jobs-page.tsx'
import { OverviewPage } from './overview/overview-page.tsx'
import { QueuePage } from './queues/queue-page.tsx'
import { QueuesPage } from './queues/queues-page.tsx'
import { PoliciesPage } from './rules/policies-page.tsx'
import { PolicyPage } from './rules/policy-page.tsx'

export interface Shown {
  readonly title: string
  readonly content: JSX.Element
}

type Open = (parts: readonly string[]) => Shown

const page =
  (title: string, Content: () => JSX.Element): Open =>
  () => ({ title, content: <Content /> })

/** RabbitMQ has separate URLs for shovel status and shovel definitions. */
const SHOVELS: Readonly<Record<number, Open>> = {
  0: page('Shovels', ShovelsPage),
  2: ([vhost = '', name = '']) => ({ title: name, content: <ShovelPage vhost={vhost} name={name} /> }),
}

/** Keyed by the first path segment, then by the number of remaining segments. */
const PAGES: Readonly<Record<string, Readonly<Record<number, Open>>>> = {
  '': { 0: page('Overview', OverviewPage) },
  queues: {
    0: page('Queues', QueuesPage),
    2: ([vhost = '', name = '']) => ({ title: name, content: <QueuePage vhost={vhost} name={name} /> }),
  },
  exchanges: {
    0: page('Exchanges', ExchangesPage),
    2: ([vhost = '', name = '']) => ({ title: name, content: <ExchangePage vhost={vhost} name={name} /> }),
  },
  connections: {
    0: page('Connections', ConnectionsPage),
    1: ([name = '']) => ({ title: name, content: <ConnectionPage name={name} /> }),
  },
  applications: { 0: page('Applications', ApplicationsPage) },
  channels: {
    0: page('Channels', ChannelsPage),
    1: ([name = '']) => ({ title: name, content: <ChannelPage name={name} /> }),
  },
  policies: {
    0: page('Policies', PoliciesPage),
    2: ([vhost = '', name = '']) => ({ title: name, content: <PolicyPage vhost={vhost} name={name} /> }),
  },
  users: {
    0: page('Users', UsersPage),
    1: ([name = '']) => ({ title: name, content: <UserPage name={name} /> }),
  },
  rights: { 0: page('Permissions', RightsPage) },
  vhosts: {
    0: page('Virtual hosts', VhostsPage),
    1: ([name = '']) => ({ title: name, content: <VhostPage name={name} /> }),
  },
  limits: { 0: page('Limits', LimitsPage) },
  jobs: { 0: page('Jobs', JobsPage) },
  definitions: { 0: page('Definitions', DefinitionsPage) },
  'feature-flags': { 0: page('Feature flags', FeatureFlagsPage) },
  shovels: SHOVELS,
  'dynamic-shovels': SHOVELS,
  federation: { 0: page('Federation', FederationPage) },
  'federation-upstreams': { 0: page('Upstreams', UpstreamsPage), 2: page('Upstreams', UpstreamsPage) },
  migration: { 0: page('Migration', MigrationPage) },
  consumers: { 0: page('Consumers', ConsumersPage) },
  cluster: { 0: page('Cluster', ClusterPage) },
  'cluster-name': { 0: page('Cluster', ClusterPage) },
  nodes: {
    0: page('Cluster', ClusterPage),
    1: ([name = '']) => ({ title: name, content: <NodePage name={name} /> }),
  },
}

/** Maps RabbitMQ's process, ETS table and stream pages to the node or connection pages. */
function nearest(path: readonly string[]): readonly string[] {
  const [first = ''] = path
  if (first === 'stream') return ['connections']
  if (first !== 'top' && first !== 'process') return path
  const node = path.find((part) => part.includes('@'))
  return node === undefined ? ['nodes'] : ['nodes', node]
}

export function pageAt(path: readonly string[]): Shown {
  const [first = '', ...rest] = nearest(path)
  const known = Object.hasOwn(PAGES, first) ? PAGES[first]?.[rest.length] : undefined
  if (known !== undefined) return known(rest)
  const content = (
    <Notice tone="plain" title="Page not found.">
      <a href="#/">Go to the overview</a>
    </Notice>
  )
  return { title: 'Page not found', content }
}
