/** Starts the shovels and federation links that an import or `detach_copy` has suspended. */
import { ok } from '@warren/kernel'
import {
  type Command,
  LINK_COMPONENTS,
  type Metadata,
  type ParameterRecord,
  resumeCommand,
  SHOVEL,
  SUSPENDED_LINKS,
  suspensionOf,
  UPSTREAM,
} from '@warren/model'
import { z } from 'zod'
import { defineAction, refusal } from '../registry/action.ts'
import { VHOST } from '../registry/fields.ts'
import { retiredBrokerOf } from './retired-brokers.ts'

export const RESUME_COMMAND = 'ctl resume_links'

/** The dynamic shovels and the upstreams of all vhosts. O(parameters). */
export function linksIn(metadata: Metadata): readonly ParameterRecord[] {
  return [...metadata.parameters()].filter(({ component }) => LINK_COMPONENTS.includes(component))
}

export const resumeLinks = defineAction({
  name: 'resumeLinks',
  summary: 'Start all suspended shovels and federation upstreams',
  destroys: false,
  permission: { tag: 'administrator' },
  async run({ app }) {
    await app.barrier() // The import may have used another node.
    const { metadata } = app
    const commands: Command[] = []
    const warnings: string[] = []
    for (const link of linksIn(metadata)) {
      const reason = suspensionOf(metadata, link)
      if (reason === undefined) continue
      const retired = retiredBrokerOf(metadata, link)
      const label = `${link.component} '${link.name}' in vhost '${link.vhost}' stays suspended`
      if (reason === 'migration') warnings.push(`${label}: the migration starts it`)
      else if (retired === undefined) commands.push(resumeCommand(link))
      else
        warnings.push(
          `${label}: it connects to the retired broker ${retired}. Change its address, or start it with 'ctl resume_link'`,
        )
    }
    const resumed = commands.length
    if (metadata.parameter(SUSPENDED_LINKS) !== undefined) commands.push({ kind: 'clearParameter', ...SUSPENDED_LINKS })
    for (const command of commands) {
      const outcome = await app.propose(command)
      if (!outcome.ok) return outcome
    }
    return ok({ resumed, warnings })
  },
  route: { at: 'DELETE /suspended-links', section: 'Shovels and federation', responds: 'json' },
  commands: [
    {
      name: 'resume_links',
      section: 'Operations',
      summary: 'Starts the shovels, federation links and migration that an import or detach_copy has suspended',
      banner: 'Resuming shovels and federation links ...',
      output: {
        kind: 'text',
        field: 'resumed',
        text: 'Links resumed.',
        isAdvice: true,
      },
    },
  ],
})

export const resumeLink = defineAction({
  name: 'resumeLink',
  summary: 'Start a suspended shovel or federation upstream',
  input: z.object({ component: z.enum([SHOVEL, UPSTREAM]), vhost: VHOST, name: z.string() }),
  destroys: false,
  permission: { tag: 'policymaker' },
  async run({ app }, link) {
    if (app.metadata.parameter(link) === undefined)
      return refusal('missing', `no ${link.component} '${link.name}' in vhost '${link.vhost}'`)
    if (app.metadata.parameter(SUSPENDED_LINKS) !== undefined)
      return refusal('rejected', "this cluster is a detached copy, in which no link runs until 'ctl resume_links'")
    const outcome = await app.propose(resumeCommand(link))
    return outcome.ok ? ok(null) : outcome
  },
  route: { at: 'DELETE /suspended-links/:component/:vhost/:name', section: 'Shovels and federation' },
  commands: [
    {
      name: 'resume_link',
      section: 'Operations',
      summary: 'Starts one suspended shovel or federation upstream',
      arguments: [
        { name: 'component', text: 'shovel or federation-upstream' },
        { name: 'name', text: 'Name of the shovel or upstream' },
      ],
      banner: 'Resuming <component> "<name>" in vhost "{vhost}" ...',
      catchesUp: true,
    },
  ],
})
