/** Maps URLs to pages. The URLs of RabbitMQ's management UI open the equivalent page. */

import type { ObjectName } from '@warren/operations/types'
import type { JSX } from 'preact'
import { LimitsPage } from './pages/access/limits/limits.tsx'
import { PermissionsPage } from './pages/access/permissions/permissions-page.tsx'
import { UserPage, UsersPage } from './pages/access/users-page.tsx'
import { VhostPage, VhostsPage } from './pages/access/vhosts-page.tsx'
import { ChangesPage } from './pages/changes/changes-page.tsx'
import { ApplicationsPage } from './pages/clients/applications-page.tsx'
import { ChannelPage, ChannelsPage } from './pages/clients/channels-page.tsx'
import { ConnectionPage, ConnectionsPage } from './pages/clients/connections-page.tsx'
import { ConsumersPage } from './pages/clients/consumer-columns.tsx'
import { RefusalsPage } from './pages/clients/refusals-page.tsx'
import { ClusterPage } from './pages/cluster/cluster-page.tsx'
import { FeatureFlagsPage } from './pages/cluster/feature-flags-page.tsx'
import { NodePage } from './pages/cluster/nodes.tsx'
import { DefinitionsPage } from './pages/definitions/definitions-page.tsx'
import { ExchangePage, ExchangesPage } from './pages/exchanges/exchanges-page.tsx'
import { FederationPage } from './pages/links/federation-page.tsx'
import { MigrationPage } from './pages/links/migration-page.tsx'
import { ShovelPage, ShovelsPage } from './pages/links/shovels-page.tsx'
import { UpstreamsPage } from './pages/links/upstreams-page.tsx'
import { FindMessagePage } from './pages/messages/find-message-page.tsx'
import { JobsPage } from './pages/messages/moves/jobs-page.tsx'
import { MqttRetainedMessagePage, MqttSessionPage } from './pages/mqtt/mqtt-details.tsx'
import { MqttRetainedPage, MqttSessionsPage } from './pages/mqtt/mqtt-pages.tsx'
import { OverviewPage } from './pages/overview/overview-page.tsx'
import { PoliciesPage, PolicyPage } from './pages/policies/policies-page.tsx'
import { QueuePage } from './pages/queues/queue-page.tsx'
import { QueuesPage } from './pages/queues/queues-page.tsx'
import { StreamsPage, SuperStreamPage } from './pages/streams/streams-page.tsx'
import { Notice } from './parts/notice.tsx'
import { PageVhost } from './parts/page-head.tsx'
import { isAdministrator } from './state/session.ts'

interface Shown {
  readonly title: string
  readonly content: JSX.Element
}

type Open = (parts: readonly string[]) => Shown

const page =
  (title: string, Content: () => JSX.Element): Open =>
  () => ({ title, content: <Content /> })

const namedPage =
  (Content: (props: { readonly name: string }) => JSX.Element): Open =>
  ([name = '']) => ({ title: name, content: <Content name={name} /> })

const pageInVhost =
  (Content: (props: ObjectName) => JSX.Element): Open =>
  ([vhost = '', name = '']) => ({
    title: vhost === '/' ? name : `${name} in ${vhost}`,
    content: (
      <PageVhost.Provider value={vhost}>
        <Content vhost={vhost} name={name} />
      </PageVhost.Provider>
    ),
  })

/** For a page that loads nothing at first, so that no refusal would tell the user. */
const forAdministrators =
  (open: Open): Open =>
  (parts) =>
    isAdministrator.value
      ? open(parts)
      : { ...open(parts), content: <Notice tone="bad" title="The “administrator” tag is required." /> }

/** RabbitMQ has separate URLs for shovel status and shovel definitions. */
const SHOVELS: Readonly<Record<number, Open>> = {
  0: page('Shovels', ShovelsPage),
  2: pageInVhost(ShovelPage),
}

/** Keyed by the first path segment, then by the number of remaining segments. A browser test opens every entry. */
export const PAGES: Readonly<Record<string, Readonly<Record<number, Open>>>> = {
  '': { 0: page('Overview', OverviewPage) },
  queues: { 0: page('Queues', QueuesPage), 2: pageInVhost(QueuePage) },
  streams: { 0: page('Streams', StreamsPage), 2: pageInVhost(SuperStreamPage) },
  exchanges: { 0: page('Exchanges', ExchangesPage), 2: pageInVhost(ExchangePage) },
  connections: { 0: page('Connections', ConnectionsPage), 1: namedPage(ConnectionPage) },
  applications: { 0: page('Applications', ApplicationsPage) },
  changes: { 0: page('History of changes', ChangesPage) },
  refusals: { 0: page('Nacks, drops and disconnects', RefusalsPage) },
  'find-message': { 0: page('Find a message', FindMessagePage) },
  channels: { 0: page('Channels', ChannelsPage), 1: namedPage(ChannelPage) },
  mqtt: { 0: page('MQTT sessions', MqttSessionsPage), 2: pageInVhost(MqttSessionPage) },
  'mqtt-retained': { 0: page('Retained messages', MqttRetainedPage), 2: pageInVhost(MqttRetainedMessagePage) },
  policies: { 0: page('Policies', PoliciesPage), 2: pageInVhost(PolicyPage) },
  users: { 0: page('Users', UsersPage), 1: namedPage(UserPage) },
  permissions: { 0: page('Permissions', PermissionsPage) },
  rights: { 0: page('Permissions', PermissionsPage) }, // The former address, for bookmarks.
  vhosts: { 0: page('Virtual hosts', VhostsPage), 1: namedPage(VhostPage) },
  limits: { 0: page('Limits', LimitsPage) },
  jobs: { 0: page('Jobs', JobsPage) },
  definitions: { 0: forAdministrators(page('Definitions', DefinitionsPage)) },
  'feature-flags': { 0: page('Feature flags', FeatureFlagsPage) },
  shovels: SHOVELS,
  'dynamic-shovels': SHOVELS,
  federation: { 0: page('Federation', FederationPage) },
  'federation-upstreams': { 0: page('Upstreams', UpstreamsPage), 2: page('Upstreams', UpstreamsPage) },
  migration: { 0: page('Migration', MigrationPage) },
  consumers: { 0: page('Consumers', ConsumersPage) },
  cluster: { 0: page('Cluster', ClusterPage) },
  'cluster-name': { 0: page('Cluster', ClusterPage) },
  nodes: { 0: page('Cluster', ClusterPage), 1: namedPage(NodePage) },
}

/** Maps RabbitMQ's process, ETS table and stream pages to the nearest pages. */
function nearest(path: readonly string[]): readonly string[] {
  const [first = ''] = path
  if (first === 'stream') return [path[1] === 'super-streams' ? 'streams' : 'connections']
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
