"""Decorators that turn one definition of a method into a blocking and an asynchronous one."""

from collections.abc import AsyncIterator, Callable, Coroutine, Iterator
from functools import wraps
from types import MethodType
from typing import Any, Concatenate, Generic, ParamSpec, Protocol, TypeAlias, TypeVar, overload

from ._core import Steps

P = ParamSpec("P")
T = TypeVar("T")
# Each call reads the next page, and gives None after the last one.
Pages: TypeAlias = Callable[[], Steps[list[T] | None]]


class Blocking(Protocol):
    def _run(self, steps: Steps[T]) -> T: ...


class Asynchronous(Protocol):
    async def _run_async(self, steps: Steps[T]) -> T: ...


class Operation(Generic[P, T]):
    """A method with one result."""

    def __init__(self, steps: Callable[Concatenate[Any, P], Steps[T]]) -> None:
        @wraps(steps)
        def blocking(client: Blocking, /, *args: P.args, **kwargs: P.kwargs) -> T:
            return client._run(steps(client, *args, **kwargs))

        @wraps(steps)
        async def asynchronous(client: Asynchronous, /, *args: P.args, **kwargs: P.kwargs) -> T:
            return await client._run_async(steps(client, *args, **kwargs))

        self._forms = (blocking, asynchronous)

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

        self._forms = (blocking, asynchronous)

    @overload
    def __get__(self, client: Blocking, owner: type) -> Callable[P, Iterator[T]]: ...
    @overload
    def __get__(self, client: Asynchronous, owner: type) -> Callable[P, AsyncIterator[T]]: ...
    def __get__(self, client: object, owner: type) -> Any:
        return _bind(self._forms, client, owner)


def _bind(forms: tuple[Callable[..., Any], ...], client: object, owner: type) -> Any:
    function = forms[hasattr(owner, "_run_async")]
    return function if client is None else MethodType(function, client)
