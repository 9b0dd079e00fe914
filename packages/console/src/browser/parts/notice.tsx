/** Notices, errors and loading states. */

import type { FoundObject } from '@warren/operations/types'
import type { ComponentChildren, JSX } from 'preact'
import { type ApiError, withQuery } from '../state/api.ts'
import { availability } from '../state/cluster.ts'
import { useLive } from '../state/live.ts'
import { addressOfObject, wordOf } from '../text/similar-names.ts'
import { Icon } from './icon.tsx'
import { ObjectLink, shown, VhostSuffix } from './name.tsx'

interface NoticeProps {
  readonly tone: 'bad' | 'fair' | 'good' | 'plain'
  readonly title?: ComponentChildren
  readonly children?: ComponentChildren
}

export function Notice({ tone, title, children }: NoticeProps): JSX.Element {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' ? 'alert' : undefined}>
      {tone === 'plain' ? null : <Icon name={tone === 'good' ? 'good' : 'warning'} />}
      <div>
        {title === undefined ? null : <strong>{shown(title)}</strong>}
        {children === undefined ? null : <div>{shown(children)}</div>}
      </div>
    </div>
  )
}

interface FailureProps {
  readonly error: ApiError
  readonly what: string
  /** The name of the requested object, used to suggest similar names. */
  readonly name?: string
}

/** Explains a failed request. */
export function Failure({ error, what, name }: FailureProps): JSX.Element {
  const title =
    error.status === 401 || error.status === 403
      ? `You are not permitted to view ${what}.`
      : error.status === 404
        ? `Not found: ${what}.`
        : `${what[0]?.toUpperCase()}${what.slice(1)} could not be loaded.`
  return (
    <Notice tone="bad" title={title}>
      {meaning(error)}
      {error.status === 404 && name !== undefined ? <Similar name={name} /> : null}
    </Notice>
  )
}

function meaning({ status, message }: ApiError): string {
  if (status !== 404) return message
  const isNodeMissing = (availability.value?.missing_nodes.length ?? 0) > 0
  return `The object may have been closed, deleted or renamed${isNodeMissing ? ', or be on a node that does not respond' : ''}.`
}

export function Loading(): JSX.Element {
  return <p class="loading">Loading …</p>
}

/** Shown above an object's details until they load, or if they fail to. The frame reports a node that is not responding. */
export function LoadState({
  value,
  error,
  ...subject
}: Omit<FailureProps, 'error'> & {
  readonly value: unknown
  readonly error: ApiError | undefined
}): JSX.Element | null {
  if (error === undefined) return value === undefined ? <Loading /> : null
  return error.status === 0 ? null : <Failure error={error} {...subject} />
}

const SHOWN_MAX = 6

/** Suggests objects with a name similar to one that was not found. */
function Similar({ name }: { readonly name: string }): JSX.Element | null {
  const found = useLive<readonly FoundObject[]>(withQuery('api/search', { q: wordOf(name) }), false).value ?? []
  if (found.length === 0) return null
  return (
    <ul class="names">
      {found.slice(0, SHOWN_MAX).map((object) => (
        <li key={`${object.kind} ${object.vhost} ${object.name}`}>
          <ObjectLink to={addressOfObject(object)} name={object.name} /> <span class="quiet">{object.kind}</span>
          <VhostSuffix vhost={object.vhost ?? ''} />
        </li>
      ))}
    </ul>
  )
}
