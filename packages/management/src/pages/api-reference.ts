/** Renders the OpenAPI document as a page. */
import type { Reply } from '../http/reply.ts'
import type { OpenApiDocument, Operation, Parameter, Schema } from '../openapi/document.ts'
import { escapeHtml, htmlPage } from './html.ts'

/** The first cell is a name. */
type Row = readonly string[]

export function apiReferencePage({ info, servers, tags, paths, components }: OpenApiDocument): Reply {
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      tag: operation.tags[0],
      html: operationHtml(method, `${servers[0]?.url}${path.replace(/\{(\w+)\}/g, ':$1')}`, operation),
    })),
  )
  const errors = Object.entries(components.responses).map(([status, { description }]) => [status, description])
  const sections = [
    ...tags.map(({ name }) => [name, ...operations.filter(({ tag }) => tag === name).map(({ html }) => html)]),
    ['Common query parameters', parameterTable(Object.values(components.parameters))],
    ['Response types', ...Object.entries(components.schemas).map(([name, schema]) => typeHtml(name, schema))],
    ['Errors', table(['Status', 'Meaning'], errors)],
  ]
  const schemes = Object.values(components.securitySchemes).map(({ scheme, description }) => [scheme, description])
  const body = [
    `<p>${escapeHtml(info.description)}</p>`,
    table(['Authentication', 'Credentials'], schemes),
    `<p>This page is generated from the <a href="openapi.json">OpenAPI document</a> of version ${escapeHtml(info.version)}.</p>`,
    `<nav>${sections.map(([title = '']) => sectionLink(title)).join('\n')}</nav>`,
    ...sections.flatMap(([title = '', ...parts]) => [`<h2 id="${anchor(title)}">${escapeHtml(title)}</h2>`, ...parts]),
  ]
  return htmlPage(info.title, body.join('\n'), '..')
}

function operationHtml(method: string, path: string, operation: Operation): string {
  const { operationId, summary, description, parameters, requestBody, responses } = operation
  const shared = parameters.flatMap((one) => ('$ref' in one ? one.$ref.split('/').slice(-1) : []))
  const [[mediaType, body] = []] = Object.entries(requestBody?.content ?? {})
  const success = responses[200]
  const result = success && 'content' in success ? success.content?.['application/json']?.schema : undefined
  const statuses = Object.entries(responses)
    .filter(([status]) => status !== 'default')
    .map(([status, response]) => ('$ref' in response ? status : `${status} (${response.description})`))
  return [
    `<details id="${escapeHtml(operationId)}">`,
    `<summary><b>${escapeHtml(method.toUpperCase())}</b> ${code(path)} ${escapeHtml(summary)}</summary>`,
    `<p>${escapeHtml(description)}</p>`,
    parameterTable(parameters.filter((one) => 'name' in one)),
    shared.length === 0 ? '' : `<p>${sectionLink('Common query parameters')}: ${shared.map(code).join(', ')}</p>`,
    body === undefined ? '' : `<p>Body: ${code(mediaType ?? '')} ${escapeHtml(body.schema.description ?? '')}</p>`,
    table(['Body field', 'Type', 'Required', 'Description'], fieldRows(body?.schema ?? {})),
    `<p>Status: ${escapeHtml(statuses.join(', '))}</p>`,
    result === undefined ? '' : `<p>${sectionLink('Response types')}: ${code(typeText(result))}</p>`,
    table(['Response field', 'Type', 'Required', 'Description'], fieldRows(result ?? {})),
    '</details>',
  ].join('')
}

function typeHtml(name: string, schema: Schema): string {
  const fields = table(['Field', 'Type', 'Required', 'Description'], fieldRows(schema))
  const text = `<p>${code(typeText(schema))} ${escapeHtml(schema.description ?? '')}</p>`
  return `<details><summary>${code(name)}</summary>${text}${fields}</details>`
}

function parameterTable(parameters: readonly Parameter[]): string {
  const rows = parameters.map((one) => [one.name, one.in, typeText(one.schema), one.description])
  return table(['Parameter', 'In', 'Type', 'Description'], rows)
}

/** Nested fields are named `to.queue`, and those of array items `messages[].payload`. */
function fieldRows(schema: Schema, prefix = ''): Row[] {
  if (schema.anyOf !== undefined) return schema.anyOf.flatMap((one) => fieldRows(one, prefix))
  if (isSchema(schema.items)) return fieldRows(schema.items, `${prefix.slice(0, -1)}[].`)
  return Object.entries(schema.properties ?? {}).flatMap(([name, field]) => {
    if (!isSchema(field)) return []
    const fallback = field.default === undefined ? undefined : `Default: ${JSON.stringify(field.default)}`
    const notes = [field.description, fallback].filter((note) => note !== undefined).join('. ')
    const row = [prefix + name, typeText(field), schema.required?.includes(name) ? 'yes' : '', notes]
    return [row, ...fieldRows(field, `${prefix}${name}.`)]
  })
}

function typeText(schema: Schema): string {
  const { anyOf, items, minimum, maximum, type = 'any' } = schema
  const values = schema.const === undefined ? schema.enum : [schema.const]
  if (schema.$ref !== undefined) return schema.$ref.slice(schema.$ref.lastIndexOf('/') + 1)
  if (values !== undefined) return values.map(String).join(' | ')
  if (anyOf !== undefined) return anyOf.map(typeText).join(' | ')
  if (isSchema(items)) return `array of ${typeText(items)}`
  if (isSchema(schema.additionalProperties) && Object.keys(schema.additionalProperties).length > 0)
    return `object of ${typeText(schema.additionalProperties)}`
  const range = `${minimum === undefined ? '' : ` from ${minimum}`}${maximum === undefined ? '' : ` to ${maximum}`}`
  return [type].flat().join(' | ') + range
}

function isSchema(value: unknown): value is Schema {
  return typeof value === 'object' && !Array.isArray(value)
}

function table(headings: Row, rows: readonly Row[]): string {
  if (rows.length === 0) return ''
  const head = headings.map((heading) => `<th>${escapeHtml(heading)}</th>`).join('')
  const body = rows.map(
    ([name = '', ...cells]) => `<tr><td>${[code(name), ...cells.map(escapeHtml)].join('</td><td>')}</td></tr>`,
  )
  return `<table><tr>${head}</tr>\n${body.join('\n')}</table>`
}

function code(text: string): string {
  return `<code>${escapeHtml(text)}</code>`
}

function sectionLink(title: string): string {
  return `<a href="#${anchor(title)}">${escapeHtml(title)}</a>`
}

function anchor(title: string): string {
  return title.toLowerCase().replace(/\W+/g, '-')
}
