"""Decorators that turn one definition of a method into a blocking and an asynchronous one."""

import inspect
import keyword
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from functools import wraps
from types import MethodType
from typing import (
    Any,
    Concatenate,
    Generic,
    NotRequired,
    ParamSpec,
    Protocol,
    TypeAlias,
    TypeVar,
    get_args,
    get_origin,
    get_type_hints,
    overload,
)

from ._core import Steps

P = ParamSpec("P")
T = TypeVar("T")
# Each call reads the next page, and gives None after the last one.
Pages: TypeAlias = Callable[[], Steps[list[T] | None]]


class Blocking(Protocol):
    def _run(self, steps: Steps[T]) -> T: ...


class Asynchronous(Protocol):
    async def _run_async(self, steps: Steps[T]) -> T: ...


class Methods:
    """Gives each client its form of the methods as plain functions, as `unittest.mock` needs."""

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        if hasattr(cls, "_run") or hasattr(cls, "_run_async"):
            for name in dir(cls):
                if isinstance(inspect.getattr_static(cls, name), Operation | Listing):
                    setattr(cls, name, getattr(cls, name))


class Operation(Generic[P, T]):
    """A method with one result."""

    def __init__(self, steps: Callable[Concatenate[Any, P], Steps[T]]) -> None:
        @wraps(steps)
        def blocking(client: Blocking, /, *args: P.args, **kwargs: P.kwargs) -> T:
            return client._run(steps(client, *args, **kwargs))

        @wraps(steps)
        async def asynchronous(client: Asynchronous, /, *args: P.args, **kwargs: P.kwargs) -> T:
            return await client._run_async(steps(client, *args, **kwargs))

        self._forms = _signed(steps, blocking, asynchronous)

    @overload
    def __get__(self, client: Blocking, owner: type) -> Callable[P, T]: ...
    @overload
    def __get__(self, client: Asynchronous, owner: type) -> Callable[P, Coroutine[Any, Any, T]]: ...
    def __get__(self, client: object, owner: type) -> Any:
        return _bind(self._forms, client, owner)


class Listing(Generic[P, T]):
    """A method that iterates over the rows of pages. It reads a page when it needs its rows."""

    def __init__(self, pages: Callable[Concatenate[Any, P], Pages[T]]) -> None:
        @wraps(pages)
        def blocking(client: Blocking, /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
            next_page = pages(client, *args, **kwargs)
            while (rows := client._run(next_page())) is not None:
                yield from rows

        @wraps(pages)
        async def asynchronous(
            client: Asynchronous, /, *args: P.args, **kwargs: P.kwargs
        ) -> AsyncIterator[T]:
            next_page = pages(client, *args, **kwargs)
            while (rows := await client._run_async(next_page())) is not None:
                for row in rows:
                    yield row

        self._forms = _signed(pages, blocking, asynchronous)

    @overload
    def __get__(self, client: Blocking, owner: type) -> Callable[P, Iterator[T]]: ...
    @overload
    def __get__(self, client: Asynchronous, owner: type) -> Callable[P, AsyncIterator[T]]: ...
    def __get__(self, client: object, owner: type) -> Any:
        return _bind(self._forms, client, owner)


def _bind(forms: tuple[Callable[..., Any], ...], client: object, owner: type) -> Any:
    function = forms[hasattr(owner, "_run_async")]
    return function if client is None else MethodType(function, client)


def _signed(definition: Callable[..., Any], *forms: Any) -> tuple[Callable[..., Any], ...]:
    """Names each field of `**body` in the signature, so that a mock refuses a wrong one."""
    parameters = list(inspect.signature(definition).parameters.values())
    if parameters[-1].kind is inspect.Parameter.VAR_KEYWORD:
        [fields] = get_args(parameters.pop().annotation)
        parameters += _keywords(fields)
    for form in forms:
        form.__signature__ = inspect.Signature(parameters)
    return forms


def _keywords(fields: type) -> Iterator[inspect.Parameter]:
    for name, hint in get_type_hints(fields, include_extras=True).items():
        # The method has `from_` in place of `from`.
        if not keyword.iskeyword(name):
            default = ... if get_origin(hint) is NotRequired else inspect.Parameter.empty
            yield inspect.Parameter(name, inspect.Parameter.KEYWORD_ONLY, default=default)
