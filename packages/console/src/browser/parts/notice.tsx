/** What has to be said in words: errors, empty lists, pages that cannot be shown. */

import type { ComponentChildren, JSX } from 'preact'
import type { ApiError } from '../state/api.ts'
import { Icon } from './icon.tsx'
import { shown } from './name.tsx'
import { Similar } from './similar.tsx'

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
  /** Of the object that is looked for. */
  readonly name?: string
}

/** An answer that is an error, with what it means to the reader. */
export function Failure({ error, what, name }: FailureProps): JSX.Element {
  const title =
    error.status === 401 || error.status === 403
      ? `You may not see ${what}.`
      : error.status === 404
        ? `There is no ${what}.`
        : `${what[0]?.toUpperCase()}${what.slice(1)} cannot be shown.`
  return (
    <Notice tone="bad" title={title}>
      {meaning(error)}
      {error.status === 404 && name !== undefined ? <Similar name={name} /> : null}
    </Notice>
  )
}

const RIGHTS: Readonly<Record<string, string>> = {
  'Not administrator user': 'It needs the tag “administrator”. An administrator can give it to you.',
  'Not monitor user': 'It needs the tag “monitoring” or “administrator”. An administrator can give it to you.',
  'Not management user': 'It needs one of the tags “management”, “policymaker”, “monitoring” and “administrator”.',
  'User not authorised to access virtual host': 'You have no permissions in this vhost.',
  'Access refused.': 'It needs the permission to read this queue. An administrator can give it to you.',
  'User not authorised to access object': 'It belongs to another user, or needs another tag.',
}

export function meaning({ status, message }: ApiError): string {
  if (status === 404) return 'It may have been deleted, or renamed.'
  return RIGHTS[message] ?? message
}

export function Loading(): JSX.Element {
  return <p class="loading">Loading …</p>
}
