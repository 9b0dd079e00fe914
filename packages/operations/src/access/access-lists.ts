/** Lists users and their permissions, in the order of the metadata. */

import { fail, ok } from '@warren/kernel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { defineAction, type Outcome } from '../registry/action.ts'
import { LIST_USAGE, VHOST_LIST_USAGE } from '../registry/entry-points.ts'
import { USER, VHOST } from '../registry/fields.ts'
import { knownVhosts } from '../registry/run-action.ts'

/** An absent field selects all. */
const SELECTION = z.object({ user: USER.optional(), vhost: VHOST.optional() })
const IN_VHOST = { section: 'Access Control', usage: VHOST_LIST_USAGE, catchesUp: 'orWarns' } as const
const OF_USER = {
  ...IN_VHOST,
  usage: '[--no-table-headers] <username> [--timeout <timeout>]',
  arguments: [{ name: 'username', text: 'Name of the user', field: 'user' }],
  fixed: { vhost: undefined },
} as const

export const listUsers = defineAction({
  name: 'listUsers',
  summary: 'List users',
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ app }) => ok([...app.metadata.users()]),
  commands: [
    {
      name: 'list_users',
      section: 'Users',
      summary: 'List user names and tags',
      usage: LIST_USAGE,
      banner: 'Listing users ...',
      output: {
        kind: 'list',
        preset: 'user tags',
        kinds: { tags: 'words' },
        rows: (users) => ({ rows: users.map(({ name, tags }) => ({ user: name, tags })) }),
      },
      catchesUp: 'orWarns',
    },
  ],
})

export const listPermissions = defineAction({
  name: 'listPermissions',
  summary: 'List permissions',
  input: SELECTION,
  destroys: false,
  permission: { tag: 'administrator' },
  run: (place, selection) => selected(place, place.app.metadata.permissions(), selection),
  commands: [
    {
      ...IN_VHOST,
      name: 'list_permissions',
      summary: 'Lists user permissions in a virtual host',
      banner: 'Listing permissions for vhost "{vhost}" ...',
      output: { kind: 'list', preset: 'user configure write read', rows: withoutVhost },
    },
    {
      ...OF_USER,
      name: 'list_user_permissions',
      summary: 'Lists permissions of a user across all virtual hosts',
      banner: 'Listing permissions for user "<username>" ...',
      output: { kind: 'list', preset: 'vhost configure write read', rows: withoutUser },
    },
  ],
})

export const listTopicPermissions = defineAction({
  name: 'listTopicPermissions',
  summary: 'List topic permissions',
  input: SELECTION,
  destroys: false,
  permission: { tag: 'administrator' },
  run: (place, selection) => selected(place, place.app.metadata.topicPermissions(), selection),
  commands: [
    {
      ...IN_VHOST,
      name: 'list_topic_permissions',
      summary: 'Lists topic permissions in a virtual host',
      banner: 'Listing topic permissions for vhost "{vhost}" ...',
      output: { kind: 'list', preset: 'user exchange write read', rows: withoutVhost },
    },
    {
      ...OF_USER,
      name: 'list_user_topic_permissions',
      summary: 'Lists user topic permissions',
      banner: 'Listing topic permissions for user "<username>" ...',
      output: { kind: 'list', preset: 'vhost exchange write read', rows: withoutUser, isHeaderless: true },
    },
  ],
})

type Grant = { readonly user: string; readonly vhost: string }

function selected<Item extends Grant>(
  place: Place,
  items: Iterable<Item>,
  { user, vhost }: z.output<typeof SELECTION>,
): Outcome<readonly Item[]> {
  if (user !== undefined && place.app.metadata.user(user) === undefined) return fail({ kind: 'noSuchUser', user })
  const known = knownVhosts(place, vhost === undefined ? [] : [vhost])
  if (!known.ok) return known
  return ok([...items].filter((one) => one.user === (user ?? one.user) && one.vhost === (vhost ?? one.vhost)))
}

function withoutVhost(grants: readonly Grant[]) {
  return { rows: grants.map(({ vhost: _, ...row }) => row) }
}

function withoutUser(grants: readonly Grant[]) {
  return { rows: grants.map(({ user: _, ...row }) => row) }
}
