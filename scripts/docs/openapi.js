/** Makes the OpenAPI document from the routes of real servers, which are created but never listen. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { isDeepStrictEqual } from 'node:util'
import swagger from '@fastify/swagger'
import Fastify from 'fastify'

/** Stands for every option and every part of one. Adding a route runs no handler, and optional routes are added too. */
const anything = new Proxy(() => undefined, {
  get: (_, name) => (name === Symbol.toPrimitive ? () => '1' : anything),
  apply: () => anything,
})

const withAnything = (options) =>
  new Proxy(options, { get: (_, name) => options[name] ?? anything })

/**
 * The servers of the document. `file` exports the function `create`, which returns a fastify server that does not listen yet, by itself or as `server`.
 * It gets `options`, and a stand-in for all others. `tag` marks the server's operations.
 */
const servers = [
  {
    tag: 'node',
    url: 'http://127.0.0.1:7300',
    description: "A node's status port.",
    file: 'server/api/status-port/server.js',
    create: 'createStatusServer',
    options: { listen: '', requestTimeoutMs: 1, exampleKeys: new Map(), genesis: {} },
  },
  { tag: 'node', file: 'server/api/status-port/repair-server.js', create: 'createRepairServer' },
  {
    tag: 'edge',
    url: 'http://127.0.0.1:7500',
    description: "An edge's HTTP port.",
    file: 'daemons/edge/http-server.js',
    create: 'createEdgeServer',
  },
  {
    tag: 'replica',
    url: 'http://127.0.0.1:7600',
    description: "A replica's local port. It needs its own token, and opens secrets.",
    file: 'daemons/local-port/server.js',
    create: 'createLocalServer',
    options: { token: '', prefixes: [] },
  },
]

const ports = servers.filter(({ url }) => url !== undefined)
const readToken = 'The output of `countersign token`. See docs/operating/read-access.md.'

const head = {
  openapi: '3.1.0',
  info: {
    title: 'Countersign',
    // Releases only add to the API, so it keeps its version.
    version: '1',
    description:
      'Made from the routes by `npm run generate`. Do not edit. The tags of an operation name the servers that have it. Later releases may add fields to any answer.',
    license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
  },
  servers: ports.map(({ url, description }) => ({ url, description })),
  tags: ports.map(({ tag, description }) => ({ name: tag, description })),
  components: {
    securitySchemes: {
      bearerToken: { type: 'http', scheme: 'bearer', description: readToken },
      headerToken: {
        type: 'apiKey',
        in: 'header',
        name: 'Countersign-Token',
        description: readToken,
      },
      sourceToken: {
        type: 'http',
        scheme: 'bearer',
        description: 'The token of a source of metrics. See docs/reference/detectors.md.',
      },
    },
  },
}

/** `built` imports a file of dist/src/. */
export async function openApiDocument(built) {
  const routes = []
  for (const { tag, file, create, options = {} } of servers) {
    const module = await built(file)
    const found = await routesOf(() => module[create](withAnything(options)))
    for (const route of found) routes.push({ ...route, tag })
  }
  return `${JSON.stringify(await documentOf(routes), null, 2)}\n`
}

/** The channel lets a hook in before the server has its first route. */
async function routesOf(create) {
  const routes = []
  const note = ({ fastify }) => fastify.addHook('onRoute', (route) => void routes.push(route))
  subscribe('fastify.initialization', note)
  try {
    const made = create()
    const server = 'addHook' in made ? made : made.server
    await server.ready()
    await server.close()
  } finally {
    unsubscribe('fastify.initialization', note)
  }
  return routes
}

/** Throws if a route is neither described nor marked. */
export async function documentOf(routes) {
  const operations = new Map()
  for (const operation of routes.flatMap(operationsOf)) {
    const key = `${operation.url} ${operation.method}`
    operations.set(key, operations.has(key) ? joined(operations.get(key), operation) : operation)
  }
  const server = Fastify({ exposeHeadRoutes: false })
  await server.register(swagger, {
    openapi: head,
    transform: ({ url, route }) => ({ url, schema: route.config.schema }),
  })
  for (const key of [...operations.keys()].sort()) {
    const { url, method, schema } = operations.get(key)
    server.route({ url, method, config: { schema }, handler: () => undefined })
  }
  await server.ready()
  return withNamedSchemas(server.swagger())
}

function operationsOf({ method, url: routeUrl, schema, config, tag }) {
  const { openapi } = config ?? {}
  if (openapi === undefined) {
    throw new Error(
      `${method} ${routeUrl} of the ${tag} is neither described nor marked. Give it \`config: described(...)\`, \`pageOnly\` or \`leftOut(why)\`.`,
    )
  }
  if (typeof openapi === 'string') return []
  // These two only repeat what GET answers.
  const methods = [method].flat().filter((one) => one !== 'HEAD' && one !== 'OPTIONS')
  return methods.flatMap((method) =>
    openapi.map(({ url = routeUrl, ...operation }) => ({
      url,
      method,
      schema: { ...schema, ...operation, tags: [tag] },
    })),
  )
}

/** Joins the same operation of two servers. Its texts and parameters are the first one's, and its answers are either's. */
function joined(first, { schema: { operationId, tags, response } }) {
  const { schema } = first
  if (operationId !== schema.operationId)
    throw new Error(`${first.url} is both ${schema.operationId} and ${operationId}.`)
  const either = (one, other) => ({ anyOf: unique([one, other].flatMap(alternativesOf)) })
  const joinMedia = (one, other) => ({ schema: either(one.schema, other.schema) })
  const joinAnswers = (one, other) => ({
    ...one,
    content: joinFields(one.content, other.content, joinMedia),
  })
  return {
    ...first,
    schema: {
      ...schema,
      tags: unique([...schema.tags, ...tags]),
      response: joinFields(schema.response, response, joinAnswers),
    },
  }
}

const alternativesOf = (schema) => schema.anyOf ?? [schema]

const unique = (items) =>
  items.filter((item, at) => items.findIndex((one) => isDeepStrictEqual(one, item)) === at)

/** Returns the fields of both objects. `join` gets those that both have, with different values. */
function joinFields(one = {}, other = {}, join) {
  const differing = Object.keys(one).filter(
    (name) => name in other && !isDeepStrictEqual(one[name], other[name]),
  )
  const joint = differing.map((name) => [name, join(one[name], other[name])])
  return { ...one, ...other, ...Object.fromEntries(joint) }
}

/** Moves each schema with a title into the components, so that generated clients have one type of that name. */
function withNamedSchemas(document) {
  const schemas = {}
  const paths = JSON.parse(JSON.stringify(document.paths), (_, value) => {
    // Without a format, some generators take 32 bits, which hold no time and not every index.
    if (value?.type === 'integer') return { ...value, format: 'int64' }
    if (typeof value?.title !== 'string') return value
    const { title, ...schema } = value
    if (!isDeepStrictEqual((schemas[title] ??= schema), schema))
      throw new Error(`Two schemas have the title ${title}.`)
    return { $ref: `#/components/schemas/${title}` }
  })
  const { openapi, info, servers, tags, components } = document
  const sorted = Object.fromEntries(Object.entries(schemas).sort(([a], [b]) => (a < b ? -1 : 1)))
  return { openapi, info, servers, tags, paths, components: { ...components, schemas: sorted } }
}
