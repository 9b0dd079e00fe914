/** The layout around every page: menu, cluster name, alarms and preferences. */
import { computed, type Signal, signal } from '@preact/signals'
import type { Alarm, Finding, Node } from '@warren/operations/types'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Options } from '../parts/choice.tsx'
import { ConfirmationDialog } from '../parts/confirmation.tsx'
import { Icon } from '../parts/icon.tsx'
import { Name } from '../parts/name.tsx'
import { Notice } from '../parts/notice.tsx'
import { At } from '../parts/time.tsx'
import { address } from '../state/address-bar.ts'
import { ApiError, apiPath, callApi, withQuery } from '../state/api.ts'
import { alarms, clusterColour, clusterHue, clusterName, isColour, nodes, vhosts } from '../state/cluster.ts'
import { lastResponse, useLive } from '../state/live.ts'
import { lacksEveryVhost, useVhostPermissions } from '../state/permissions.ts'
import { isMonitor, signOut, user } from '../state/session.ts'
import { REFRESHES, refresh, THEMES, theme, zone } from '../state/settings.ts'
import { hashOf } from '../text/address.ts'
import { counted, RATES_ARE_MEANS } from '../text/amounts.ts'
import { AvailabilityNotice } from './availability-notice.tsx'
import { Keys } from './keys.tsx'
import { menu } from './menu.ts'
import { isSearchOpen, SearchDialog } from './search-dialog.tsx'

/** A separate signal, so that the frame does not re-render on every response. */
const isLost = computed(() => lastResponse.value.isLost)

export function Frame({ children }: { readonly children: ComponentChildren }): JSX.Element {
  useClusterState()
  const [isOpen, setOpen] = useState(false)
  useEffect(() => setOpen(false), [address.value.path.join('/')])
  return (
    <div
      class={clusterColour.value === undefined ? 'frame' : 'frame coloured'}
      style={{ '--hue': String(clusterHue.value) }}
    >
      <button type="button" class="skip" onClick={() => document.getElementById('main')?.focus()}>
        Skip to content
      </button>
      <header class="bar">
        <button
          type="button"
          class="plain burger"
          aria-expanded={isOpen}
          aria-label="Menu"
          onClick={() => setOpen(!isOpen)}
        >
          <Icon name={isOpen ? 'close' : 'menu'} />
        </button>
        <a class="cluster" href="#/">
          <Icon name="vhosts" />
          <Name text={clusterName.value} />
        </a>
        <span class="grow" />
        <button type="button" class="find" onClick={() => (isSearchOpen.value = true)}>
          <Icon name="search" />
          <span class="wide">Search</span> <kbd class="wide">/</kbd>
          <span class="unseen narrow">Search</span>
        </button>
        <Preferences />
      </header>
      <nav class={`side ${isOpen ? 'open' : ''}`} aria-label="pages">
        <Menu />
      </nav>
      <main id="main" tabIndex={-1} class={isLost.value ? 'lost' : undefined}>
        <Alarms />
        {children}
      </main>
      <ConfirmationDialog />
      <SearchDialog />
      <Keys />
    </div>
  )
}

/** Pages that accept a `vhost` query parameter. */
const LISTS = new Set([
  '',
  'queues',
  'exchanges',
  'connections',
  'channels',
  'consumers',
  'refusals',
  'policies',
  'changes',
])

function Menu(): JSX.Element {
  const here = address.value.path[0] ?? ''
  const { vhost } = address.value.query
  // The selected vhost carries over to the next list.
  const ofVhost = (to: string): Readonly<Record<string, string | undefined>> => (LISTS.has(to) ? { vhost } : {})
  return (
    <>
      {menu().map((group, index) => (
        <ul key={String(index)}>
          {group.map(({ to, title, icon, also }) => (
            <li key={to}>
              <a
                href={hashOf(to === '' ? [] : [to], ofVhost(to))}
                aria-current={here === to || also?.includes(here) === true ? 'page' : undefined}
              >
                <Icon name={icon} />
                {title}
              </a>
            </li>
          ))}
        </ul>
      ))}
    </>
  )
}

/** Connectivity problems and resource alarms, shown to every user on every page. */
function Alarms(): JSX.Element {
  const { atMs } = lastResponse.value
  const told = useLive<readonly Alarm[]>(isMonitor.value ? undefined : 'api/alarms').value ?? []
  const blocking = isMonitor.value ? alarms.value : told
  return (
    <div class="alarms" aria-live="polite">
      {hasDecodingProxy.value ? (
        <Notice tone="bad" title="A reverse proxy in front of this node decodes %2F in URLs.">
          The vhost / cannot be shown or changed until the proxy forwards URLs unchanged.
        </Notice>
      ) : null}
      {isStandby.value ? (
        <Notice tone="fair" title="This node belongs to the standby site, and serves no clients.">
          Queues and connections are those of the primary site. Publish, get and move messages there.
        </Notice>
      ) : null}
      {lacksEveryVhost() ? (
        <Notice tone="fair" title="You have no access to any virtual host.">
          Ask an administrator for permissions.
        </Notice>
      ) : null}
      {isLost.value ? (
        <Notice tone="bad" title="The node is not responding.">
          This page was last updated at <At ms={atMs} />. The console keeps retrying.
        </Notice>
      ) : null}
      <AvailabilityNotice key={address.value.path.join('/')} />
      {blocking.length === 0 ? null : <BlockingAlarms alarms={blocking} />}
    </div>
  )
}

/** Users with the monitoring tag also see the number of blocked connections. */
function BlockingAlarms({ alarms: blocking }: { readonly alarms: readonly Alarm[] }): JSX.Element {
  const findings = useLive<readonly Finding[]>(isMonitor.value ? 'api/findings' : undefined).value ?? []
  return (
    <>
      {blocking.map(({ node, resource, since }) => {
        const found = findings.find(({ object, facts }) => object.name === node && facts['resource'] === resource)
        const waiting = Number(found?.facts['connections_blocked'] ?? 0)
        const sinceMs = since ?? found?.since
        const cause = resource === 'disk' ? 'is low on disk space' : `is over its ${resource} limit`
        return (
          <Notice
            key={node + resource}
            tone="bad"
            title={
              <>
                {`Publishers are blocked: ${node} ${cause}.`}
                {sinceMs == null ? null : (
                  <>
                    {' '}
                    Since <At ms={sinceMs} />.
                  </>
                )}
              </>
            }
          >
            {waiting === 0 ? undefined : (
              <a href={hashOf(['connections'], { sort: '-blocked_since' })}>{counted(waiting, 'blocked connection')}</a>
            )}
          </Notice>
        )
      })}
    </>
  )
}

const isStandby = signal(false)

/** Checked once, after the vhosts have loaded. */
const hasDecodingProxy = signal(false)

async function checkProxy(): Promise<void> {
  const path = withQuery(apiPath('queues', '/'), { page: 1, page_size: 1, columns: 'name' })
  hasDecodingProxy.value = await callApi(path).then(
    () => false,
    (error: unknown) => error instanceof ApiError && error.status === 404,
  )
}

const NODE_FIELDS = 'name,type,running,mem_alarm,disk_free_alarm,partitions,standby,processes'

interface ClusterName {
  readonly name: string
  readonly colour?: string
  readonly standby?: true
}

function useClusterState(): void {
  const named = useLive<ClusterName>('api/cluster-name', false).value
  const loadedPermissions = useVhostPermissions()
  const members = useLive<readonly Node[]>(isMonitor.value ? `api/nodes?columns=${NODE_FIELDS}` : undefined).value
  useEffect(() => {
    if (named === undefined) return
    clusterName.value = named.name
    clusterColour.value = isColour(named.colour) ? named.colour : undefined
  }, [named])
  useEffect(() => {
    if (loadedPermissions === undefined) return
    if (vhosts.value.length === 0 && loadedPermissions.some(({ vhost }) => vhost === '/')) void checkProxy()
    vhosts.value = loadedPermissions.map(({ vhost }) => vhost)
  }, [loadedPermissions])
  useEffect(() => {
    nodes.value = members ?? []
  }, [members])
  useEffect(() => {
    // Only the list of nodes is refreshed, and so follows a promotion or a switchover.
    isStandby.value = members?.some(({ standby }) => standby === true) ?? named?.standby === true
  }, [members, named])
}

/** The user menu: refresh interval, time zone, theme and sign-out. */
function Preferences(): JSX.Element {
  const localZone = new Intl.DateTimeFormat().resolvedOptions().timeZone
  return (
    <details class="menu right">
      <summary class="button plain">
        <Icon name="users" />
        <span class="wide">
          <Name text={user.value?.name ?? ''} />
        </span>
        <span class="unseen">, preferences and sign-out</span>
      </summary>
      <div class="sheet">
        <Choice
          title="Refresh"
          choice={refresh}
          values={REFRESHES}
          word={(value) => (value === 'off' ? 'off' : `every ${value} s`)}
        />
        <small class="quiet">{RATES_ARE_MEANS}</small>
        <Choice
          title="Time zone"
          choice={zone}
          values={['local', 'utc']}
          word={(value) => (value === 'utc' ? 'UTC' : localZone)}
        />
        <Choice
          title="Theme"
          choice={theme}
          values={THEMES}
          word={(value) => (value === 'system' ? 'system default' : value)}
        />
        <p class="quiet">{user.value?.tags.join(', ')}</p>
        {user.value?.from_header === true ? (
          <small class="quiet">Signed in by a proxy or by the browser. Sign out there.</small>
        ) : (
          <button type="button" onClick={() => void signOut()}>
            Sign out
          </button>
        )}
      </div>
    </details>
  )
}

interface ChoiceProps<Value extends string> {
  readonly title: string
  readonly choice: Signal<Value>
  readonly values: readonly Value[]
  readonly word: (value: Value) => string
}

function Choice<Value extends string>({ title, choice, values, word }: ChoiceProps<Value>): JSX.Element {
  return (
    <label class="field">
      {title}
      <select
        value={choice.value}
        onChange={(event) => {
          const { value } = event.currentTarget
          choice.value = values.find((one) => one === value) ?? choice.value
        }}
      >
        <Options values={values.map((value) => [value, word(value)])} />
      </select>
    </label>
  )
}
