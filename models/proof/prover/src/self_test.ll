; The program around each case of self_test.rs.
@a = private constant [1 x i8] c"a"
@b = private constant [1 x i8] c"b"
@table = private constant <{ [3 x i8], [1 x i8] }> <{ [3 x i8] c"\\0\0A", [1 x i8] [i8 -2] }>
@counter = internal global i8 0

define { i8, i128 } @pair(i128 %0) {
  %2 = insertvalue { i8, i128 } poison, i128 %0, 1
  ret { i8, i128 } %2
}

define void @symbolic_entry(ptr %input, ptr %record) {
start:
  %memory = alloca [32 x i8], align 16
  %second = getelementptr i128, ptr %memory, i64 1
  call void %input(ptr @a, i64 1, i32 128, ptr %memory)
  call void %input(ptr @b, i64 1, i32 128, ptr %second)
  %a = load i128, ptr %memory
  %b = load i128, ptr %second
  ; CASE
  store i128 %r, ptr %memory
  call void %record(ptr @a, i64 1, ptr @b, i64 1, ptr %memory, i64 1)
  ret void
}
