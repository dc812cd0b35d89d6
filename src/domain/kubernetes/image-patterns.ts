/** Compares images with the patterns of exceptions. Both are first written in full, as container runtimes read them. */

const dockerHub = 'docker.io'

/** A star must follow a separator, or `registry.example*` would also match `registry.example.evil.test/`. */
export function isImagePattern(text: string): boolean {
  return /^(\*|[^*\s]+[/:@]\*|[^*\s]+)$/.test(text)
}

/** `redis` becomes `docker.io/library/redis:latest`. */
export function fullImage(image: string): string {
  const [name, rest] = splitAfterName(image)
  return `${fullName(name)}${rest === '' ? ':latest' : rest}`
}

/** A folder gets no `library/`: `redis/*` means the images of the account `redis`, not the official image. */
export function fullPattern(pattern: string): string {
  if (pattern === '*') return pattern
  return pattern.endsWith('/*') && !pattern.includes('@')
    ? withRegistry(pattern)
    : fullImage(pattern)
}

/** Takes the results of {@link fullPattern} and {@link fullImage}. */
export function matchesImage(pattern: string, image: string): boolean {
  if (!pattern.endsWith('*')) return pattern === image
  if (!image.startsWith(pattern.slice(0, -1))) return false
  // A tag has no slash, so what follows would be a port and a path.
  return !pattern.endsWith(':*') || !image.includes('/', pattern.length - 1)
}

/** The second part is the tag and the digest, with their separators. */
function splitAfterName(image: string): readonly [name: string, rest: string] {
  const [tagged = ''] = image.split('@', 1)
  const colon = tagged.indexOf(':', tagged.lastIndexOf('/') + 1)
  const end = colon < 0 ? tagged.length : colon
  return [image.slice(0, end), image.slice(end)]
}

function fullName(name: string): string {
  const full = withRegistry(name)
  const [registry, ...path] = full.split('/')
  return registry === dockerHub && path.length === 1 ? `${dockerHub}/library/${path.join()}` : full
}

/** The first part is a registry only if it cannot be an account of Docker Hub. */
function withRegistry(name: string): string {
  const [first = '', ...path] = name.split('/')
  const isRegistry = path.length > 0 && (first === 'localhost' || /[.:A-Z]/.test(first))
  if (!isRegistry) return `${dockerHub}/${name}`
  return first === `index.${dockerHub}` ? [dockerHub, ...path].join('/') : name
}
