/** Before the road home: the RabbitMQ gets what was made here and is not there. */
import { ok, type Result } from '@warren/kernel'
import { SECTIONS, sectionOf } from '../../definitions/definition-document.ts'
import type { Place } from '../../peers/gather.ts'
import type { OldBroker, OldOverview } from '../rabbitmq/old-broker.ts'
import { newDefinitions, ownDefinitions } from './new-definitions.ts'
import { returnedDefinitions } from './returned-definitions.ts'

export async function giveBack({ app }: Place, old: OldBroker, overview: OldOverview): Promise<Result<void, string>> {
  const theirs = await old.definitions()
  if (!theirs.ok) return theirs
  const { document } = returnedDefinitions(newDefinitions(ownDefinitions(app.metadata), theirs.value), overview)
  return SECTIONS.every((section) => sectionOf(document, section).length === 0) ? ok(undefined) : old.define(document)
}
