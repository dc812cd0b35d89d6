import { escapeLine } from '../../domain/wording/index.js'
import { linkTo } from '../routes.js'

export function PathTrail({ of: place }: { readonly of: string }) {
  const names = place.replace(/\/$/, '').split('/').slice(1, -1)
  return (
    <span class="values-trail">
      <a href={linkTo(['values'])}>Values</a>
      {names.map((name, at) => (
        <span key={at}>
          {' / '}
          <a href={linkTo(['values'], { prefix: `/${names.slice(0, at + 1).join('/')}/` })}>
            {escapeLine(name)}
          </a>
        </span>
      ))}
    </span>
  )
}
