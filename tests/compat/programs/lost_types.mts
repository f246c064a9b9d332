// `Lost<Old, New, Path>` is the union of the paths at which the type `New` offers less than `Old`:
// a missing member or option, a missing value of a union, or parameters that refuse an old call.

import type { EventEmitter } from 'node:events'
import type { Transform } from 'node:stream'

type Plain = string | number | bigint | boolean | symbol | undefined | null | void
type Builtin = Uint8Array | AbortSignal | URL | Map<unknown, unknown>
type Call = (...parameters: any) => unknown

/** Classes refer to each other, so the comparison must end at some depth. */
type MaxDepth = 6

/** The members that Node.js provides do not need a check. */
type Inherited<T> = T extends Transform
  ? keyof Transform
  : T extends EventEmitter<any>
    ? keyof EventEmitter
    : T extends { prototype: unknown }
      ? keyof typeof Transform | keyof ErrorConstructor
      : never

/** The type of a member, in those alternatives of a union that have it. */
type Member<T, Name> = T extends unknown ? (Name extends keyof T ? T[Name] : never) : never

type LostMembers<Old, New, Path extends string, Depth extends 0[]> = {
  [Name in Exclude<keyof Old, Inherited<Old> | `_${string}`>]: Lost<
    Old[Name],
    Member<New, Name>,
    `${Path}.${Name extends string ? Name : '[symbol]'}`,
    [...Depth, 0]
  >
} extends infer Members
  ? Members[keyof Members]
  : never

export type LostParameters<
  Old extends unknown[],
  New extends unknown[],
  Path extends string,
  Depth extends 0[] = [],
> =
  | ([Old] extends [New] ? never : `${Path}(parameters)`)
  | {
      [At in keyof Old]-?: Lost<Old[At], New[At & keyof New], `${Path}(${At})`, [...Depth, 0]>
    }[number]

type LostCall<Old extends Call, New, Path extends string, Depth extends 0[]> = [New] extends [Call]
  ? | LostParameters<Parameters<Old>, Parameters<New>, Path, Depth>
    | Lost<Awaited<ReturnType<Old>>, Awaited<ReturnType<New>>, `${Path}()`, [...Depth, 0]>
  : Path

export type Lost<Old, New, Path extends string, Depth extends 0[] = []> = [New] extends [never]
  ? Path
  : Depth['length'] extends MaxDepth
    ? never
    : Old extends Plain | Builtin
      ? Old extends New
        ? never
        : Path
      : Old extends unknown[]
        ? Lost<Old[number], Extract<New, unknown[]>[number], `${Path}[]`, [...Depth, 0]>
        : Old extends Call
          ? [Extract<New, Call>] extends [never]
            ? Path
            : LostCall<Old, Extract<New, Call>, Path, Depth>
          : LostMembers<Old, New, Path, Depth>

/** Fails to compile unless `T` is empty. The error lists the paths. */
export type Nothing<T extends never> = T
