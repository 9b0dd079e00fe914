/** Finds the definitions that one broker has and the other lacks. */
import type { Metadata } from '@warren/model'
import { definitionName, definitionSections, type JsonObject, SECTIONS, sectionOf } from '@warren/operations'

export function newDefinitions(document: JsonObject, present: JsonObject): JsonObject {
  return Object.fromEntries(
    SECTIONS.map((section) => {
      const known = new Set(sectionOf(present, section).map((item) => definitionName(section, item)))
      return [section, sectionOf(document, section).filter((item) => !known.has(definitionName(section, item)))]
    }),
  )
}

export function ownDefinitions(metadata: Metadata): JsonObject {
  return Object.fromEntries(definitionSections(metadata).map(({ name, items }) => [name, [...items]]))
}
