//! A stand-in for `Vec` that has any length, although the executor's memory has not.
//!
//! It can count, move and map a run of elements as a whole. Looking into one panics, which fails the proof.

use std::iter::OnceWith;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut, RangeFull};

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Part<T> {
    One(T),
    /// This many elements, at least one. The sample names the run, and shows what `map` has done to it.
    Run(T, usize),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Vec<T>(pub(crate) std::vec::Vec<Part<T>>);

#[derive(Debug)]
pub(crate) struct Drain<'a, T>(pub(crate) Vec<T>, PhantomData<&'a ()>);

impl<T> Vec<T> {
    pub(crate) const fn new() -> Self {
        Self(std::vec::Vec::new())
    }

    pub(crate) fn len(&self) -> usize {
        self.0.iter().map(|part| if let Part::Run(_, length) = part { *length } else { 1 }).sum()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn push(&mut self, element: T) {
        self.0.push(Part::One(element));
    }

    pub(crate) fn extend(&mut self, more: impl Into<Self>) {
        self.0.extend(more.into().0);
    }

    pub(crate) fn pop_if(&mut self, is_chosen: impl FnOnce(&mut T) -> bool) -> Option<T> {
        let mut last = self.0.pop()?.into_element();
        if is_chosen(&mut last) {
            return Some(last);
        }
        self.push(last);
        None
    }

    pub(crate) fn drain(&mut self, _: RangeFull) -> Drain<'_, T> {
        Drain(Self(std::mem::take(&mut self.0)), PhantomData)
    }

    pub(crate) fn as_mut_slice(&mut self) -> &mut [T] {
        hidden()
    }

    pub(crate) fn retain(&mut self, _: impl FnMut(&T) -> bool) {
        hidden()
    }
}

impl<T> Drain<'_, T> {
    /// A function without state treats all elements of a run alike.
    pub(crate) fn map<U>(self, change: impl Fn(T) -> U) -> Vec<U> {
        let changed = |part| match part {
            Part::One(element) => Part::One(change(element)),
            Part::Run(sample, length) => Part::Run(change(sample), length),
        };
        Vec(self.0.0.into_iter().map(changed).collect())
    }
}

impl<T> Part<T> {
    fn into_element(self) -> T {
        if let Self::One(element) = self { element } else { hidden() }
    }
}

impl<T, F: FnOnce() -> T> From<OnceWith<F>> for Vec<T> {
    fn from(once: OnceWith<F>) -> Self {
        Self(once.map(Part::One).collect())
    }
}

impl<T> Iterator for Drain<'_, T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        (!self.0.is_empty()).then(|| self.0.0.remove(0).into_element())
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.0.len(), Some(self.0.len()))
    }
}

impl<T> DoubleEndedIterator for Drain<'_, T> {
    fn next_back(&mut self) -> Option<T> {
        hidden()
    }
}

impl<T> Deref for Vec<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        hidden()
    }
}

impl<T> DerefMut for Vec<T> {
    fn deref_mut(&mut self) -> &mut [T] {
        hidden()
    }
}

fn hidden() -> ! {
    panic!("the outbox looks at earlier operations")
}
